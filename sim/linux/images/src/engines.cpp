#include "engines.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include <partita/images/cache.hpp>
#include <partita/images/tool.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "../../processor/facts.hpp"

namespace partita::images {
namespace {

using word_list = std::vector<std::string>;

word_list operator+(word_list first, const word_list& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
}

struct engine {
    std::string program;
    std::string_view storage;  ///< skopeo's word for it
    word_list inspect;         ///< followed by a name, prints the id
    word_list build;
    /// It can write skopeo's directories, which keep the configuration as it is, and so its digest.
    bool is_of_containers = true;
};

const std::vector<engine>& engines() {
    // The OCI format has no HEALTHCHECK.
    const word_list build{"build", "--format", "docker", "--layers"};
    const word_list inspect{"image", "inspect", "--format", "{{.Id}}"};
    static const std::vector<engine> all{
        {.program = "docker",
         .storage = "docker-daemon",
         .inspect = inspect,
         .build = {"build"},
         .is_of_containers = false},
        {.program = "podman", .storage = "containers-storage", .inspect = inspect, .build = build},
        {.program = "buildah",
         .storage = "containers-storage",
         .inspect = {"inspect", "--type", "image", "--format", "{{.FromImageID}}"},
         .build = build}};
    return all;
}

constexpr const char* no_engine = "install Docker or podman";

std::string first_word(const std::string& text) {
    std::string word;
    std::istringstream(text) >> word;
    return word;
}

/// The first engine that has the image, and its id there.
std::optional<std::pair<const engine*, std::string>> find_local(const std::string& name,
                                                                std::string_view storage) {
    std::set<std::string_view> searched;
    for (const engine& each : engines()) {
        if ((!storage.empty() && each.storage != storage) || searched.contains(each.storage))
            continue;
        const auto answer = run_tool(word_list{each.program} + each.inspect + word_list{name});
        if (!answer) continue;
        if (answer->has_succeeded) return std::pair(&each, first_word(answer->output));
        searched.insert(each.storage);
    }
    return std::nullopt;
}

void run_or_refuse(const word_list& words, const std::filesystem::path& directory = ".") {
    const auto outcome = run_tool(words, directory);
    if (outcome && outcome->has_succeeded) return;
    refuse("`" + words[0] + " " + words[1] +
           "` failed: " + (outcome ? outcome->complaint() : "it cannot be started"));
}

shared_image exported(const engine& owner, const std::string& id, const std::string& label) {
    const std::string key = std::string(owner.storage) + " " + id;
    if (shared_image present = recall(key)) return present;
    const work_directory work(key);
    if (shared_image present = recall(key)) return present;
    report_progress("copying " + label + " from " + owner.program);
    const std::string copy = work.path() / "copy";
    run_or_refuse(owner.is_of_containers ? word_list{owner.program, "push", id, "dir:" + copy}
                                         : word_list{owner.program, "save", "-o", copy, id});
    shared_image result = unpack(
        owner.is_of_containers ? read_skopeo_directory(copy) : read_archive(copy, "", work.path()),
        label);
    remember(key, "", *result);
    return result;
}

// ---- registries ----

/// Docker needs no TLS for such a registry, and so the other tools get the same rule.
bool is_on_loopback(const std::string& name) {
    const std::string host = name.substr(0, name.find_first_of(":/"));
    const bool is_address =
        host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos;
    return name.find('/') != std::string::npos && (host == "localhost" || is_address);
}

/// skopeo refuses a name with both a tag and a digest.
std::string registry_reference(const std::string& name) {
    const std::size_t digest = name.find('@');
    const std::size_t tag = name.find(':', name.rfind('/', digest) + 1);
    return "docker://" + (digest == name.npos
                              ? name
                              : name.substr(0, std::min(tag, digest)) + name.substr(digest));
}

/// `manifest` is what the name leads to now.
shared_image copied_by_skopeo(const std::string& name, const std::string& manifest) {
    const std::string key = "manifest " + digest_of(manifest);
    if (shared_image present = recall(key)) return present;
    const work_directory work(key);
    if (shared_image present = recall(key)) return present;
    report_progress("pulling " + name);
    word_list words{"skopeo", "copy", "--override-os=linux",
                    "--override-arch=" + std::string(processor::image_name)};
    if (is_on_loopback(name)) words.emplace_back("--src-tls-verify=false");
    run_or_refuse(words + word_list{registry_reference(name), "dir:" + work.path().string()});
    shared_image result = unpack(read_skopeo_directory(work.path()), name);
    remember(key, "", *result);
    return result;
}

// ---- builds ----

/// The value of `--file` or `-f`, or else the file that an engine would take.
std::filesystem::path build_file(const word_list& words, const std::filesystem::path& directory) {
    constexpr std::string_view joined_option = "--file=";
    for (std::size_t index = 1; index < words.size(); ++index) {
        if (words[index].starts_with(joined_option))
            return directory / words[index].substr(joined_option.size());
        if ((words[index] == "--file" || words[index] == "-f") && index + 1 < words.size())
            return directory / words[index + 1];
    }
    const std::filesystem::path other = directory / words.front() / "Containerfile";
    return exists(other) ? other : directory / words.front() / "Dockerfile";
}

std::set<std::filesystem::path> files_of_context(const std::filesystem::path& context) {
    constexpr auto options = std::filesystem::directory_options::skip_permission_denied;
    std::set<std::filesystem::path> files;
    const auto cache = cache_directory();
    for (std::filesystem::recursive_directory_iterator it(context, options), end; it != end; ++it) {
        // A search writes its corpus, and must not cause a new image.
        const std::string name = it->path().filename();
        std::error_code ignored;
        if (name == ".git" || name.starts_with("partita.db") ||
            (it->is_directory(ignored) && cache && equivalent(it->path(), *cache, ignored))) {
            it.disable_recursion_pending();
        } else {
            files.insert(it->path());
        }
    }
    return files;
}

/// Large files count by their size and time, so that a context of any size is read quickly.
void add_context(const std::filesystem::path& context, sha256& hash) {
    constexpr std::uintmax_t read_bytes_max = 1 << 20;
    for (const std::filesystem::path& each : files_of_context(context)) {
        const std::filesystem::file_status status = symlink_status(each);
        const bool is_executable = (status.permissions() & std::filesystem::perms::owner_exec) !=
                                   std::filesystem::perms::none;
        std::string state = is_executable ? "x" : "-";
        if (is_symlink(status)) state += read_symlink(each);
        if (is_regular_file(status) && file_size(each) <= read_bytes_max) {
            state += guarded([&] { return read_small_file(each); }).value_or("");
        } else if (is_regular_file(status)) {
            state += std::to_string(file_size(each)) + " " +
                     std::to_string(last_write_time(each).time_since_epoch().count());
        }
        hash.add(each.lexically_relative(context).string() + '\0' + digest_of(state));
    }
}

using build_arguments = std::map<std::string, std::string>;

/// The values of an option that is written `--option=VALUE` or `--option VALUE`.
word_list values_of(const word_list& words, const std::string& option) {
    word_list values;
    for (std::size_t index = 1; index < words.size(); ++index) {
        if (words[index].starts_with(option + "="))
            values.push_back(words[index].substr(option.size() + 1));
        if (words[index] == option && index + 1 < words.size()) values.push_back(words[index + 1]);
    }
    return values;
}

/// Keeps an earlier value of the name.
void add_argument(std::string assignment, build_arguments& arguments) {
    std::erase_if(assignment, [](char it) { return it == '"' || it == '\''; });
    if (const std::size_t sign = assignment.find('='); sign != std::string::npos)
        arguments.emplace(assignment.substr(0, sign), assignment.substr(sign + 1));
}

/// Replaces `$NAME`, `${NAME}` and `${NAME:-DEFAULT}`.
std::string with_arguments(const std::string& word, const build_arguments& arguments) {
    std::string text;
    for (std::size_t next = 0; next < word.size();) {
        if (word[next] != '$') {
            text += word[next++];
            continue;
        }
        const bool has_braces = word.compare(next, 2, "${") == 0;
        const std::size_t begin = next + (has_braces ? 2 : 1);
        const std::size_t end =
            std::min(word.find_first_of(has_braces ? "}" : ":/@.-$", begin), word.size());
        const std::string inner = word.substr(begin, end - begin);
        const std::size_t fallback = inner.find(":-");
        const auto value = arguments.find(inner.substr(0, fallback));
        if (value != arguments.end()) {
            text += value->second;
        } else if (fallback != std::string::npos) {
            text += inner.substr(fallback + 2);
        }
        next = end + (has_braces ? 1 : 0);
    }
    return text;
}

/// Adds the file, and the ids that the images after FROM and `--from=` have in an engine.
void add_build_file(const std::filesystem::path& file, build_arguments arguments, sha256& hash) {
    std::ifstream lines(file);
    std::set<std::string> names{"scratch", ""};
    const auto add_image = [&](const std::string& word) {
        const std::string name = with_arguments(word, arguments);
        const auto base = names.insert(name).second ? find_local(name, {}) : std::nullopt;
        if (base) hash.add(base->second);
    };
    for (std::string line; std::getline(lines, line);) {
        hash.add(line + "\n");
        word_list words = words_in(line.substr(0, line.find('\r')));
        if (words.size() < 2) continue;
        const std::string instruction = lower_case(words[0]);
        if (instruction == "arg") add_argument(words[1], arguments);
        if (instruction == "copy") std::ranges::for_each(values_of(words, "--from"), add_image);
        std::erase_if(words, [](const std::string& it) { return it.starts_with('-'); });
        if (words.size() < 2 || instruction != "from") continue;
        add_image(words[1]);
        names.insert(words.back());  // the name of the stage
    }
}

bool is_remote_context(const std::string& context) {
    return context.find("://") != std::string::npos || context.starts_with("git@");
}

std::string build_key(const word_list& words, const std::filesystem::path& directory) {
    sha256 hash;
    hash.add(shell_line(words));
    if (is_remote_context(words.front())) return "build " + hash.digest();
    if (is_directory(directory / words.front())) add_context(directory / words.front(), hash);
    for (const std::string& each : values_of(words, "--build-context")) {
        const std::filesystem::path context = directory / each.substr(each.find('=') + 1);
        if (is_directory(context)) add_context(context, hash);
    }
    build_arguments arguments;
    for (const std::string& each : values_of(words, "--build-arg")) add_argument(each, arguments);
    add_build_file(build_file(words, directory), arguments, hash);
    return "build " + hash.digest();
}

}  // namespace

shared_image local_image(const std::string& name, std::string_view storage) {
    const auto place = find_local(name, storage);
    return place ? exported(*place->first, place->second, name) : nullptr;
}

shared_image pulled_image(const std::string& name) {
    const std::string key = "registry " + name;
    shared_image last = recall(key);
    if (last && name.find('@') != std::string::npos) return last;
    // With a copy at hand, a registry that does not answer must not delay each command for long.
    word_list inspect{"skopeo", last ? "--command-timeout=5s" : "--command-timeout=60s", "inspect",
                      "--raw"};
    if (is_on_loopback(name)) inspect.emplace_back("--tls-verify=false");
    const auto manifest = run_tool(inspect + word_list{registry_reference(name)});
    if (manifest && manifest->has_succeeded) {
        shared_image result = copied_by_skopeo(name, manifest->output);
        remember(key, "", *result);
        return result;
    }
    if (last) return last;
    if (manifest) refuse("no engine has it, and skopeo cannot get it: " + manifest->complaint());
    std::string complaint;
    for (const engine& each : engines()) {
        word_list pull{each.program, "pull", "--platform", own_platform()};
        if (each.is_of_containers && is_on_loopback(name)) pull.emplace_back("--tls-verify=false");
        const auto outcome = run_tool(pull + word_list{name});
        shared_image result =
            outcome && outcome->has_succeeded ? local_image(name, each.storage) : nullptr;
        if (result) return result;
        if (outcome) complaint = each.program + " cannot get it: " + outcome->complaint();
    }
    refuse(complaint.empty() ? std::string("no tool can get it: ") + no_engine + ", or skopeo"
                             : complaint);
}

std::optional<std::string> newer_file_of_build(const image& named, const image_source& source,
                                               const std::string& directory) {
    if (source.reference.empty() || source.build.empty()) return std::nullopt;
    const std::filesystem::path context = std::filesystem::path(directory) / source.build.front();
    std::optional<std::string> newest;
    std::time_t time = std::chrono::system_clock::to_time_t(named.date);
    try {
        for (const std::filesystem::path& each : files_of_context(context)) {
            const std::string first = *each.lexically_relative(context).begin();
            struct stat status {};
            if (first == ".partita" || first.starts_with("partita-")) continue;
            if (::lstat(each.c_str(), &status) != 0 || S_ISDIR(status.st_mode) ||
                status.st_mtime <= time)
                continue;
            time = status.st_mtime;
            newest =
                each.lexically_relative(directory.empty() ? "." : directory).lexically_normal();
        }
    } catch (const std::filesystem::filesystem_error&) {
        // The context is remote or missing, and the image needs none.
    }
    return newest;
}

image_build::image_build(word_list words, std::filesystem::path directory)
    : words_(std::move(words)),
      directory_(std::move(directory)),
      key_(build_key(words_, directory_)) {}

shared_image image_build::run() const {
    const std::string& context = words_.front();
    if (!is_remote_context(context) && !is_directory(directory_ / context))
        refuse("no directory " + shown(context) + " to build from");
    const auto works = [](const engine& it) {
        const auto outcome = run_tool({it.program, "version"});
        return outcome && outcome->has_succeeded;
    };
    const auto builder = std::ranges::find_if(engines(), works);
    if (builder == engines().end()) refuse(std::string("no tool can build it: ") + no_engine);
    const work_directory work(key_);
    if (shared_image present = earlier_result()) return present;
    const std::string label = "the build of " + legible(context);
    report_progress("building " + legible(context) + " with " + builder->program);
    const std::string id_file = work.path() / "id";
    run_or_refuse(word_list{builder->program} + builder->build +
                      word_list{words_.begin() + 1, words_.end()} +
                      word_list{"--iidfile", id_file, "--", context},
                  directory_);
    std::string id = first_word(read_small_file(id_file));
    if (builder->is_of_containers && id.starts_with(digest_prefix)) id = digits_of(id);
    shared_image result = exported(*builder, id, label);
    remember(key_, "", *result);
    // The build may have pulled its base images, whose ids are a part of the key.
    remember(build_key(words_, directory_), "", *result);
    return result;
}

}  // namespace partita::images
