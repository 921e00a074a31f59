#include <entrances/suites/lists/listed_test.hpp>

#include <partita/text/failure.hpp>
#include <partita/text/files.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {

std::filesystem::path own_path(const std::string& name) {
    const std::filesystem::path directory(suite_directory);
    std::filesystem::path path = directory / name;
    std::error_code error;
    if (create_directories(path.parent_path(), error); error)
        throw detail::failure(path.parent_path().string() +
                              ": cannot be created: " + error.message());
    if (!exists(directory / ".gitignore")) detail::write_file(directory / ".gitignore", "*\n");
    return path;
}

}  // namespace partita::engine
