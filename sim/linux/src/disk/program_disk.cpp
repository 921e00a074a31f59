#include "program_disk.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <optional>
#include <stdexcept>
#include <utility>

#include "../../protocol/disk_records.hpp"
#include "sharing/conversation.hpp"

namespace partita::detail {
namespace {

static_assert(protocol::root_inode == volume_root);

/// Converts between file_attributes and protocol::inode_attributes.
template <typename Target, typename Source>
Target attributes_as(const Source& source) {
    return {.mode = source.mode,
            .user = source.user,
            .group = source.group,
            .device = source.device,
            .access_time = source.access_time,
            .modify_time = source.modify_time,
            .change_time = source.change_time,
            .birth_time = source.birth_time};
}

/// The parts before and after a null byte. The second is empty if there is none.
std::pair<std::string, std::string> split_at_null(std::string_view data) {
    const std::size_t null = data.find('\0');
    if (null == std::string_view::npos) return {std::string(data), {}};
    return {std::string(data.substr(0, null)), std::string(data.substr(null + 1))};
}

inode_description describe_inode(const protocol::inode_attributes& attributes, std::string target) {
    return {.is_directory = S_ISDIR(attributes.mode),
            .attributes = attributes_as<file_attributes>(attributes),
            .target = std::move(target)};
}

/// Translates a record that has no reply.
std::optional<volume_request::any> disk_notification_of(const protocol::record& record) {
    if (record.is<protocol::file_content>()) {
        const auto body = record.as<protocol::file_content>();
        return volume_request::fill{body.inode, body.offset, record.data};
    }
    if (record.is<protocol::set_attributes>()) {
        const auto body = record.as<protocol::set_attributes>();
        return volume_request::set_attributes{body.inode,
                                              attributes_as<file_attributes>(body.attributes)};
    }
    if (record.is<protocol::set_extended>())
        return volume_request::set_extended{record.as<protocol::set_extended>().inode, record.data};
    if (record.is<protocol::finish_sync>())
        return volume_request::finish_sync{record.as<protocol::finish_sync>().sync};
    if (record.is<protocol::write_out>()) {
        const auto body = record.as<protocol::write_out>();
        return volume_request::write_out{.file = body.inode,
                                         .offset = body.offset,
                                         .bytes = body.bytes,
                                         .starts = body.starts != 0,
                                         .waits = body.waits != 0,
                                         .is_direct = body.is_direct != 0};
    }
    if (record.is<protocol::preallocate>()) {
        const auto body = record.as<protocol::preallocate>();
        return volume_request::preallocate{body.inode, body.end};
    }
    if (record.is<protocol::close_file>())
        return volume_request::close{record.as<protocol::close_file>().inode};
    if (record.is<protocol::release_inode>())
        return volume_request::release{record.as<protocol::release_inode>().inode};
    return std::nullopt;
}

std::optional<volume_request::any> name_request_of(const protocol::record& record) {
    if (record.is<protocol::adopt>()) {
        const auto body = record.as<protocol::adopt>();
        const auto [origin, target] = split_at_null(record.data);
        return volume_request::adopt{
            .entry = {body.directory, origin.substr(origin.rfind('/') + 1)},
            .description =
                describe_inode(body.attributes, S_ISDIR(body.attributes.mode) ? origin : target),
            .size = body.size,
            .origin = origin};
    }
    if (record.is<protocol::create_entry>()) {
        const auto body = record.as<protocol::create_entry>();
        const auto [name, target] = split_at_null(record.data);
        return volume_request::create{
            {body.directory, name}, describe_inode(body.attributes, target), name.empty()};
    }
    if (record.is<protocol::link_entry>()) {
        const auto body = record.as<protocol::link_entry>();
        return volume_request::link{
            {body.directory, std::string(record.data)}, body.inode, body.time};
    }
    if (record.is<protocol::remove_entry>()) {
        const auto body = record.as<protocol::remove_entry>();
        return volume_request::remove{{body.directory, std::string(record.data)}, body.time};
    }
    if (record.is<protocol::rename_entry>()) {
        const auto body = record.as<protocol::rename_entry>();
        const auto [old_name, new_name] = split_at_null(record.data);
        return volume_request::rename{.from = {body.old_directory, old_name},
                                      .to = {body.new_directory, new_name},
                                      .time = body.time,
                                      .exchanges = body.exchanges != 0};
    }
    return std::nullopt;
}

/// Translates a record that has a reply.
volume_request::any disk_request_of(const protocol::record& record, job_id killable_job) {
    if (record.is<protocol::write_file>()) {
        const auto body = record.as<protocol::write_file>();
        return volume_request::write{.file = body.inode,
                                     .offset = body.offset,
                                     .bytes = record.data,
                                     .time = body.time,
                                     .is_interruptible = body.job != 0 && body.job == killable_job};
    }
    if (record.is<protocol::resize_file>()) {
        const auto body = record.as<protocol::resize_file>();
        return volume_request::resize{.file = body.inode,
                                      .size = body.size,
                                      .time = body.time,
                                      .allocates = body.allocates != 0};
    }
    if (record.is<protocol::punch_file>()) {
        const auto body = record.as<protocol::punch_file>();
        return volume_request::punch{.file = body.inode,
                                     .offset = body.offset,
                                     .bytes = body.bytes,
                                     .time = body.time,
                                     .keeps_blocks = body.keeps_blocks != 0};
    }
    if (record.is<protocol::sync_inode>()) {
        const auto body = record.as<protocol::sync_inode>();
        return volume_request::sync{.inode = body.inode,
                                    .is_data_only = body.data_only != 0,
                                    .is_deferred = true,
                                    .begin = body.begin,
                                    .end = body.end};
    }
    if (record.is<protocol::sync_disk>()) return volume_request::sync_all{.is_deferred = true};
    std::optional<volume_request::any> request = name_request_of(record);
    if (!request) throw std::logic_error("the guest kernel sent an unknown disk record");
    return std::move(*request);
}

}  // namespace

program_disk::program_disk(volume_port& volume, clock_port& real_clock, const program& target,
                           const std::string& home, std::function<bool()> is_killed)
    : volume_(volume),
      blocks_(dynamic_cast<block_volume&>(volume)),
      sync_time_(target.sync_time),
      is_killed_(std::move(is_killed)),
      keeps_names_(target.logs_calls) {
    volume_.mount(target.disk == disk_model::ext4 ? volume_rules::ext4 : volume_rules::posix,
                  real_clock, home);
}

void program_disk::restore(conversation& guest) {
    const volume_listing listing = volume_.list();
    for (const auto& [number, size, description, unreadable] : listing.inodes) {
        const auto attributes = attributes_as<protocol::inode_attributes>(description.attributes);
        guest.send(protocol::restore_inode{number, size, attributes}, description.target);
        if (!description.extended.empty())
            guest.send(protocol::restore_extended{number}, description.extended);
        if (unreadable) guest.send(protocol::restore_unreadable{number, *unreadable});
    }
    for (const auto& [place, inode] : listing.entries) {
        guest.send(protocol::restore_entry{place.directory, inode}, place.name);
        names_.erase(place.directory);
        if (keeps_names_) names_[inode] = place.name;
    }
    for (const std::string& origin : listing.origins)
        guest.send(protocol::restore_adoption{}, origin);
}

std::optional<cut_write> program_disk::apply(const protocol::record& record, job_id killable_job,
                                             conversation& guest,
                                             const std::function<void()>& before_answer) {
    const shared_block& block = guest.last_block();
    if (record.is<protocol::load_file>()) {
        const inode_number file = record.as<protocol::load_file>().inode;
        before_answer();
        load(file, guest);
        return std::nullopt;
    }
    if (record.is<protocol::check_space>()) {
        const protocol::reply answer{submit(volume_request::check_space{})};
        before_answer();
        guest.send(answer);
        return std::nullopt;
    }
    if (const auto notification = disk_notification_of(record)) {
        submit(*notification, block);
        return std::nullopt;
    }
    std::int64_t result =
        is_killed_() ? -EINTR : submit(disk_request_of(record, killable_job), block);
    const bool is_short = record.is<protocol::write_file>() && result > 0;
    if ((result < 0 || is_short) && !is_killed_()) has_error_ = true;
    protocol::disk_time wait{volume_.take_delay().count()};
    if ((record.is<protocol::sync_inode>() || record.is<protocol::sync_disk>()) && result > 0) {
        wait.nanoseconds += sync_time_.count();
        wait.sync = static_cast<std::uint64_t>(std::exchange(result, 0));
        if (wait.nanoseconds == 0) submit(volume_request::finish_sync{wait.sync});
    }
    before_answer();
    if (wait.nanoseconds != 0) guest.send(wait);
    guest.send(protocol::reply{result});
    if (!is_short || !is_killed_()) return std::nullopt;
    return cut_write{record.data.size() - static_cast<std::uint64_t>(result), record.data.size()};
}

bool program_disk::sync_all() { return submit(volume_request::sync_all{.is_site = false}) > 0; }

std::int64_t program_disk::submit(const volume_request::any& request, const shared_block& block) {
    const disk_result<inode_number> result = blocks_.submit_block(request, block);
    if (result && keeps_names_) follow_name(request, *result);
    if (result) return static_cast<std::int64_t>(*result);
    return result.error() == disk_error::full ? -ENOSPC : -EIO;
}

void program_disk::follow_name(const volume_request::any& request, inode_number result) {
    const auto add = [&](const auto* file) {
        if (file != nullptr && !file->description.is_directory) names_[result] = file->entry.name;
    };
    add(std::get_if<volume_request::create>(&request));
    add(std::get_if<volume_request::adopt>(&request));
    if (const auto* const end = std::get_if<volume_request::release>(&request))
        names_.erase(end->inode);
}

void program_disk::load(inode_number file, conversation& guest) const {
    blocks_.read_blocks(file, [&](std::uint64_t offset, block_part part) {
        guest.send_content({file, offset}, std::move(part));
    });
    guest.send(protocol::reply{});
}

}  // namespace partita::detail
