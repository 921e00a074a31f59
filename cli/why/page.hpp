#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <engine/explaining/diagnosis.hpp>
#include <engine/replaying/replaying.hpp>

/// Writes a diagnosis as one self-contained HTML page.
namespace partita::cli {

/// Returns the trial of a replay. Throws failure if the program cannot run its schedule.
[[nodiscard]] why_subject replayed_subject(const session&, const stored_schedule&, const replayed&,
                                           const std::string& corpus_file,
                                           const isolation_options&);

/// `--html FILE`.
void declare_html(declaration&, std::optional<std::string>& file);

/// Of a large trial, the page has only the events closest to the chain. Throws failure.
void write_page(const std::string& file, const diagnosis&);

/// For a failing test: writes its page into the directory PARTITA_REPORTS and appends a summary to
/// the file GITHUB_STEP_SUMMARY, each if set. Returns a line that names the page or the reason why
/// it was not written, or else nothing.
[[nodiscard]] std::string publish_failure(const std::string& test, why_subject);
/// The same with a directory for when PARTITA_REPORTS is not set, which may be empty. Returns the
/// page's file, or nothing. Throws failure.
[[nodiscard]] std::string publish_page(const std::string& test, why_subject,
                                       const std::filesystem::path& usual_directory);

}  // namespace partita::cli
