#pragma once

#include <memory>
#include <string>

#include "../host/link.hpp"
#include "../memory/address_space.hpp"

namespace partita::guest::async {

/// Memory that the guest kernel shares with programs. It is a real file, so that any real process
/// can use it and a snapshot copies it. A program can write anything to it at any time.
class ring_memory {
   public:
    explicit ring_memory(long bytes) {
        end_start();
        file_ = real_file::in_memory(bytes);
        file_->for_mapping();
    }

    // Both require that the value lies within the memory.
    template <typename Value>
    [[nodiscard]] Value load(std::size_t offset) const {
        Value value{};
        file_->read(as<char*>(&value), sizeof value, as<long>(offset));
        return value;
    }
    void store(std::size_t offset, const auto& value) {
        file_->write({as<const char*>(&value), sizeof value}, as<long>(offset));
    }

    /// The source of a shared mapping, which keeps `owner` alive.
    [[nodiscard]] std::shared_ptr<mapping_source> source(std::string name,
                                                         std::shared_ptr<void> owner) const {
        return std::make_shared<mapping_source>(
            mapping_source{.name = std::move(name),
                           .object = object_,
                           .file = std::make_shared<owner_reference>(std::move(owner)),
                           .content = file_});
    }
    /// See mapping_source::object.
    [[nodiscard]] std::uint64_t object() const { return object_; }

   private:
    class owner_reference final : public file_mapping {
       public:
        explicit owner_reference(std::shared_ptr<void> owner) : owner_(std::move(owner)) {}
        long sync(long /*offset*/, long /*bytes*/) override { return -EINVAL; }

       private:
        std::shared_ptr<void> owner_;
    };

    std::shared_ptr<real_file> file_;
    std::uint64_t object_ = new_memory_object();
};

}  // namespace partita::guest::async
