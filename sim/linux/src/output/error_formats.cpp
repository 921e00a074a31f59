#include "error_formats.hpp"

#include <algorithm>
#include <iterator>

#include <partita/text/assert.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t earlier_lines_max = 128;
constexpr std::size_t report_lines_max = 512;

const std::vector<const error_format*>& all_error_formats() {
    static const std::vector<const error_format*> all = [] {
        std::vector<const error_format*> rows;
        for (const auto language : {python_formats(), node_and_java_formats(),
                                    go_and_rust_formats(), ruby_formats(), native_formats()}) {
            for (const error_format& each : language) rows.push_back(&each);
        }
        return rows;
    }();
    return all;
}

}  // namespace

error_list error_report::errors() const {
    PARTITA_ASSERT(format != nullptr && !lines.empty());
    error_list found = format->read(lines);
    for (reported_error& each : found) each.format = format->name;
    return found;
}

bool report_splitter::add(std::string_view line, const report_sink& sink) {
    ++line_count_;
    if (open_) {
        const line_role role = open_->format->continues(line, open_->lines);
        if (role != line_role::outside) append(line);
        if (role != line_role::inside) close(sink);
        if (role != line_role::outside) return true;
    }
    if (begin(line)) {
        if (open_ && open_->format->continues == nullptr) close(sink);
        return true;
    }
    if (earlier_.size() == earlier_lines_max)
        earlier_.erase(earlier_.begin(), earlier_.begin() + earlier_lines_max / 2);
    earlier_.emplace_back(line);
    return false;
}

void report_splitter::close(const report_sink& sink) {
    if (!open_) return;
    sink(*open_);
    last_format_ = open_->format;
    open_.reset();
}

bool report_splitter::begin(std::string_view line) {
    for (const error_format* const each : all_error_formats()) {
        if (each->weight == report_weight::test && !finds_tests_) continue;
        const auto count = each->begins(line, {earlier_, each == last_format_});
        if (!count) continue;
        PARTITA_ASSERT(*count <= earlier_.size());
        earlier_.erase(earlier_.begin(), earlier_.end() - static_cast<std::ptrdiff_t>(*count));
        open_ = error_report{.format = each, .first = line_count_ - *count};
        open_->lines.swap(earlier_);
        append(line);
        return true;
    }
    return false;
}

/// Some runtimes print the message before the stack and some after it, so both ends are kept.
void report_splitter::append(std::string_view line) {
    PARTITA_ASSERT(open_.has_value());
    std::vector<std::string>& lines = open_->lines;
    if (lines.size() == report_lines_max)
        lines.erase(lines.begin() + report_lines_max / 2, lines.end() - report_lines_max / 4);
    lines.emplace_back(line);
    open_->last = line_count_;
}

error_list errors_in(report_lines lines) {
    error_list errors;
    const report_splitter::report_sink collect = [&](const error_report& report) {
        std::ranges::move(report.errors(), std::back_inserter(errors));
    };
    report_splitter splitter(false);
    for (const std::string& each : lines) splitter.add(each, collect);
    splitter.close(collect);
    return errors;
}

error_list in_test(std::string_view test, error_list errors) {
    if (errors.empty()) errors.emplace_back();
    for (reported_error& each : errors) each.test = test;
    return errors;
}

}  // namespace partita::detail
