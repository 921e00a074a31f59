#pragma once

#include <algorithm>
#include <cerrno>
#include <vector>

#include <partita/runtime/file_port.hpp>

#include "guest_process.hpp"

namespace partita::detail {

/// Repeats a program's changes to files on the node's disk. That has one directory, so `/` in a
/// name is stored as `:`.
class guest_disk {
   public:
    /// Sends the files that survived the previous incarnation.
    void restore(file_port& disk, guest_process& process) {
        for (const std::string& name : disk.names()) {
            const long number = keep(disk.open(name, false));
            if (number < 0) cannot_simulate("unreadable file: " + name);
            process.send({guest::record_kind::file, number}, path_of(name));
            std::string part(1 << 15, '\0');
            for (std::uint64_t offset = 0; part.size() == 1 << 15; offset += part.size()) {
                part.resize(
                    files_.back()->read(offset, as_writable_bytes(std::span(part))).value());
                process.send({guest::record_kind::content, 0, static_cast<long>(offset)}, part);
            }
        }
    }

    /// Returns the number of a `reply`.
    [[nodiscard]] long apply(file_port& disk, const guest::record& request, std::string_view data) {
        const auto value = static_cast<std::uint64_t>(request.value);
        const auto file = [&] {
            return files_.at(static_cast<std::size_t>(request.number - 1)).get();
        };
        switch (request.kind) {
            case guest::record_kind::create:
                return keep(disk.open(name_of(data), true));
            case guest::record_kind::write:
                return code_of(file()->write(value, as_bytes(std::span(data))));
            case guest::record_kind::resize:
                return code_of(file()->resize(value));
            case guest::record_kind::rename:
                return code_of(
                    disk.rename(name_of(data.substr(0, value)), name_of(data.substr(value))));
            case guest::record_kind::remove:
                return code_of(disk.remove(name_of(data)));
            default:
                return code_of(request.number == 0 ? disk.sync_names() : file()->sync());
        }
    }

   private:
    static long code_of(const auto& status) {
        return status ? 0 : status.error() == disk_error::full ? -ENOSPC : -EIO;
    }
    long keep(disk_result<std::unique_ptr<disk_file>> file) {
        if (!file) return code_of(file);
        files_.push_back(std::move(*file));
        return std::ssize(files_);
    }
    static std::string name_of(std::string_view path) {
        std::string name;
        for (const char each : path) {
            if (each == ':' || each == '%') name += '%';
            name += each == '/' ? ':' : each;
        }
        return name;
    }
    static std::string path_of(const std::string& name) {
        std::string path;
        for (std::size_t index = 0; index < name.size(); ++index)
            path += name[index] == '%' ? name[++index] : name[index] == ':' ? '/' : name[index];
        return path;
    }

    std::vector<std::unique_ptr<disk_file>> files_;
};

}  // namespace partita::detail
