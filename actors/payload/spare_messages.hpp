#pragma once

#include <memory>
#include <string_view>

#include <google/protobuf/message.h>

/// Protobuf messages that a thread has read and is done with, to read the next
/// ones into: their strings and lists have memory already.
///
/// A thread keeps one of each of a few types, and none for long, since protobuf
/// gives back nothing that a message has ever needed.
///
/// Threads: any, at any time.
namespace troupe {

/// One of that type, which may hold anything. Null: there is no such type.
std::unique_ptr<google::protobuf::Message>
take_message(std::string_view full_name);

/// One that was small when it was read.
void give_message(std::unique_ptr<google::protobuf::Message> done) noexcept;

} // namespace troupe
