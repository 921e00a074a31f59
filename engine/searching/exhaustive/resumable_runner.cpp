#include <engine/searching/exhaustive/resumable_runner.hpp>

#include <cstring>

#include <engine/wording/failure.hpp>
#include <partita/runtime/compression.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/frame.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/messages.hpp>

namespace partita::engine {
namespace {

// Each block of the file is compressed. It has the new input files, the new labels, and then a
// record_header and a report per trial.

struct record_header {
    std::uint32_t request = 0;  ///< the low 32 bits of the request's digest
    std::uint32_t bytes = 0;
};

constexpr std::size_t block_bytes_usual = 4u << 20;
constexpr std::chrono::seconds block_time_max{1};

std::uint32_t digest_of(const trial_request& request) {
    std::uint64_t digest = 0;
    for (const decision& each : request.decisions)
        digest = mix_bits(digest ^ mix_bits(each.site.value ^ mix_bits(each.action.value)));
    return static_cast<std::uint32_t>(digest);
}

}  // namespace

resumable_runner::resumable_runner(process_runner& trials, std::string file,
                                   const std::string& search, const std::filesystem::path& project)
    : trials_(trials),
      file_(std::move(file)),
      project_(project),
      inputs_(project),
      written_at_(std::chrono::steady_clock::now()) {
    auto opened = resume_file::open(file_, search, resume_file::foreign::refuse);
    if (!opened) throw failure("--resume " + file_ + ": " + opened.error().message);
    blocks_ = std::move(*opened);
}

resumable_runner::~resumable_runner() {
    if (is_at_end_) write_block();
}

void resumable_runner::run(std::span<const trial_request> requests, const sink& done) {
    if (requests.empty() || requests.front().what != wanted::offers)
        return trials_.run(requests, done);
    std::size_t index = 0;
    for (; index < requests.size() && read(requests[index]); ++index) {
        if (interruptions::came() != 0) throw interrupted();
        done(index, report_);
    }
    const auto rest = requests.subspan(index);
    if (rest.empty()) return;
    trials_.run(rest, [&](std::size_t offset, const trial_report& report) {
        append(rest[offset], report);
        done(index + offset, report);
    });
}

// ---- reading -----------------------------------------------------------------------------------

bool resumable_runner::read(const trial_request& request) {
    if (is_at_end_ || (taken_ == block_.size() && !read_block())) return false;
    record_header record;
    std::memcpy(&record, block_.data() + taken_, sizeof record);
    if (record.request != digest_of(request)) {
        throw trial_diverged("the search requests different trials from those saved in " + file_);
    }
    frame_reader(std::span(block_).subspan(taken_ + sizeof record, record.bytes)).take(report_);
    taken_ += sizeof record + record.bytes;
    return true;
}

bool resumable_runner::read_block() {
    const auto stored = blocks_->next();
    is_at_end_ = !stored;
    block_ = stored ? decompress_block(*stored) : std::vector<std::byte>{};
    if (is_at_end_) return false;
    frame_reader values(block_);
    if (const auto path = changed_input(values.take<input_files>(), project_)) {
        throw failure("--resume " + file_ + ": " + escaped(*path) +
                      " has changed since the stored trials read it");
    }
    for (auto& [site, label] : values.take<std::vector<std::pair<site_id, std::string>>>())
        trials_.words().add(site, std::move(label));
    labels_written_ = trials_.words().fresh().size();
    taken_ = block_.size() - values.rest().size();
    return true;
}

// ---- writing -----------------------------------------------------------------------------------

void resumable_runner::append(const trial_request& request, const trial_report& report) {
    if (!blocks_) return;
    payload encoded;
    encode(encoded, report);
    const record_header record{digest_of(request), static_cast<std::uint32_t>(encoded.size())};
    unwritten_.append(&record, sizeof record);
    unwritten_.append(encoded.bytes().data(), encoded.size());
    const auto time = std::chrono::steady_clock::now();
    if (unwritten_.size() >= block_bytes_usual || time - written_at_ >= block_time_max)
        write_block();
}

void resumable_runner::write_block() {
    written_at_ = std::chrono::steady_clock::now();
    if (!blocks_ || unwritten_.size() == 0) return;
    const auto labels = trials_.words().fresh();
    payload whole;
    try {
        encode(whole, inputs_.take_new());
    } catch (const failure& change) {
        return stop_saving(change.what());
    }
    encode(whole, std::vector(labels.begin() + static_cast<std::ptrdiff_t>(labels_written_),
                              labels.end()));
    whole.append(unwritten_.bytes().data(), unwritten_.size());
    const std::vector<std::byte> block = compress_block(whole.bytes());
    unwritten_.clear();
    labels_written_ = labels.size();
    if (const auto status = blocks_->append(block); !status) stop_saving(status.error().message);
}

void resumable_runner::stop_saving(const std::string& reason) {
    warn("--resume " + file_ + ": " + reason +
         "; the search continues, but no longer saves its progress");
    blocks_.reset();
}

}  // namespace partita::engine
