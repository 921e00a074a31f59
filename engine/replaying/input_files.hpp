#pragma once

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <partita/workers/isolation.hpp>

/// The files of this machine that programs under test read: executables, scripts, libraries and
/// data. Stored results are valid only while these files keep their contents.
namespace partita::engine {

/// The digest of each file's content, by its path. A path is relative to a directory of the
/// project, unless the two have only the root in common. A copy of the project has the same paths.
using input_files = std::map<std::string, std::string>;

/// Whether the entry is one of input_recorder::record_names() for a directory that exists.
[[nodiscard]] bool is_listing(const input_files::value_type&);

/// Changes whenever the file is written or replaced. Much cheaper than a digest.
[[nodiscard]] std::string stamp_of(const std::string& path);

/// Records the files that trials read, in this process and in the workers that it forks later.
/// Of several recorders, the newest one records.
class input_recorder {
   public:
    /// Paths are relative to `directory`. Throws std::system_error if no descriptor is available.
    explicit input_recorder(const std::filesystem::path& directory);
    ~input_recorder();
    input_recorder(const input_recorder&) = delete;
    input_recorder& operator=(const input_recorder&) = delete;

    /// Also records where a new file would change a trial: `PATH/*` for each path of the project
    /// that is missing or has been listed. Its digest is that of the names there.
    void record_names();

    /// Returns the files that trials have first read since the last call. Throws failure if one has
    /// changed since a trial read it.
    [[nodiscard]] input_files take_new();
    /// The same files with their stamp_of() in place of a digest. Use only one of the two.
    [[nodiscard]] input_files take_new_stamps();
    /// The absolute paths of the files that take_new() would return, even if they have changed.
    [[nodiscard]] std::set<std::string> paths() const;
    /// The files of images that take_new() has met: their real files, by their paths in the images.
    [[nodiscard]] const std::multimap<std::string, std::string>& image_files() const {
        return image_files_;
    }

   private:
    [[nodiscard]] input_files take_new(std::string (*describe)(const std::string& path));
    [[nodiscard]] std::string new_entries() const;
    void append(std::string_view path, const std::string& stamp);

    std::filesystem::path directory_;
    int log_;                                    ///< shared with the workers, which append to it
    std::int64_t taken_ = 0;                     ///< bytes of the log
    std::set<std::string, std::less<>> logged_;  ///< by this process
    std::map<std::string, std::string> stamps_;  ///< of the files taken, by absolute path
    std::multimap<std::string, std::string> image_files_;
    std::function<void(std::string_view)> outer_;
    std::function<void(std::string_view)> outer_for_names_;
    std::function<void(std::string_view, std::string_view)> outer_for_images_;
};

/// The digest of the image of each machine that has one, by the name of the machine.
[[nodiscard]] std::map<std::string, std::string> images_of(const application&, const schedule&);
/// The same from the entry `images` of application::surroundings.
[[nodiscard]] std::map<std::string, std::string> parse_images(const std::string& lines);
inline constexpr const char* images_input = "images";

/// Returns the path of a file that now has another content, or none. Skips the entries for
/// images, whose digests begin with `sha256:`.
[[nodiscard]] std::optional<std::string> changed_input(const input_files&,
                                                       const std::filesystem::path& directory);

/// Runs one trial. Returns the paths of the files that it reads and that have been written or
/// replaced since that real time, as by the installation of a package.
[[nodiscard]] std::vector<std::string> inputs_changed_since(std::timespec, const application&,
                                                            const schedule&,
                                                            const isolation_options&);

/// Returns a text that identifies the system under test, wherever its directory is: its cluster
/// file, and the contents of the files that one trial of the schedule reads. Unlike a list of
/// paths, it changes when PATH or a new file selects another program. Empty, and no trial is run,
/// for an application that is part of this executable.
[[nodiscard]] std::string system_identity(const application&, const schedule&,
                                          const isolation_options&);

}  // namespace partita::engine
