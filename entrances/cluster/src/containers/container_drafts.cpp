#include "container_drafts.hpp"

#include <algorithm>

#include <partita/text/encoding.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_keywords.hpp"
#include "layout_builder.hpp"

namespace partita::detail {
namespace {

/// As in a shell, a word that begins inside quotes is an argument.
bool is_variable_word(const spelled_word& word) {
    const std::string name(leading_variable(word.unquoted));
    return !name.empty() && word.unquoted.starts_with(name + "=");
}

bool has_source(const container_draft& draft) { return draft.source_line != 0; }

}  // namespace

std::optional<int> signal_named(const std::string& text) {
    constexpr int real_time_first = 34;  // after those that the C library keeps
    constexpr int signal_max = 64;
    std::string name = lower_case(text);
    if (name.starts_with("sig")) name.erase(0, std::string_view("sig").size());
    // In the order of their numbers on x86-64.
    const word_list names = words_in(
        "hup int quit ill trap abrt bus fpe kill usr1 segv usr2 pipe alrm term stkflt chld cont "
        "stop tstp ttin ttou urg xcpu xfsz vtalrm prof winch io pwr sys");
    if (const auto match = std::ranges::find(names, name); match != names.end())
        return static_cast<int>(match - names.begin()) + 1;
    for (int number = 1; number <= signal_max; ++number) {
        if (text == std::to_string(number) || (number == real_time_first && name == "rtmin") ||
            (number > real_time_first &&
             name == "rtmin+" + std::to_string(number - real_time_first)))
            return number;
    }
    return std::nullopt;
}

container_draft& container_drafts::draft_of(const cluster_line& line) {
    return drafts_.try_emplace(line.name, container_draft{line.number}).first->second;
}

const container_draft* container_drafts::find(const std::string& host) const {
    const auto own = drafts_.find(drafts_.contains(host) ? host : "");
    return own == drafts_.end() ? nullptr : &own->second;
}

result<void> container_drafts::find_images(const std::string& path, const std::string& directory) {
    // The draft for all machines comes first.
    for (auto& [name, draft] : drafts_) {
        if (!has_source(draft) && !drafts_.contains("")) {
            return fail_at_line(path, draft.line,
                                "this needs a line `image " + name + ": REFERENCE`");
        }
        const container_draft& source = has_source(draft) ? draft : drafts_.at("");
        const auto image = images::find_image(source.source, directory);
        if (!image) return fail_at_line(path, source.source_line, image.error().message);
        draft.settings.image = *image;
        const std::string& signal = (*image)->stop_signal;
        if (!draft.stop_signal) draft.stop_signal = signal.empty() ? SIGTERM : signal_named(signal);
        if (!draft.stop_signal) {
            return fail_at_line(path, source.source_line,
                                "the image has the unknown stop signal " + shown(signal));
        }
        draft.settings.stop_signal = *draft.stop_signal;
    }
    return {};
}

result<word_list> container_drafts::main_command(const std::string& host, const cluster_line& line,
                                                 const images::image* other_image) const {
    const container_draft* const draft = find(host);
    if (draft == nullptr && line.words.empty()) {
        return fail(error_code::bad_input, "expected `" + line.keyword->usage() +
                                               "`; only a machine with an image needs no command");
    }
    if (draft == nullptr) return line.words;
    const images::image& image = other_image != nullptr ? *other_image : *draft->settings.image;
    const auto arguments =
        line.words.begin() +
        (std::ranges::find_if_not(line.spelled, is_variable_word) - line.spelled.begin());
    word_list command(line.words.begin(), arguments);
    const std::size_t variables = command.size();
    const word_list& entrypoint = draft->entrypoint ? *draft->entrypoint : image.entrypoint;
    command.insert(command.end(), entrypoint.begin(), entrypoint.end());
    command.insert(command.end(), arguments, line.words.end());
    // As in Docker, the image's command belongs to the image's entrypoint.
    if (arguments == line.words.end() && (!draft->entrypoint || draft->entrypoint->empty()))
        command.insert(command.end(), image.command.begin(), image.command.end());
    if (command.size() > variables) return command;
    return fail(error_code::bad_input, "expected a command, because the image has none");
}

void container_drafts::equip(cluster_host& host) const {
    const container_draft* const draft = find(host.address.name);
    if (draft == nullptr) return;
    host.program.container = draft->settings;
    host.program.has_input = draft->is_interactive;
}

result<void> container_drafts::check_names(layout_builder& builder) const {
    for (const auto& [name, draft] : drafts_) {
        if (!name.empty() && builder.find(name) == nullptr) {
            return fail_at_line(builder.path(), draft.line,
                                builder.fail_unknown_host(name).value().message);
        }
    }
    return {};
}

}  // namespace partita::detail
