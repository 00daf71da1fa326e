// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "connectors/driver_names.hpp"
#include "drivers/wire/content.hpp"

namespace flexi::connectors {

/// One message of a source.
struct Incoming {
  Content content;
  /// What tells it from every other message that this source has, or had under the same name: the stream's creation time and a sequence; a
  /// file's device, inode, first bytes and position. Its id is made of it, so that it is stored once however often it is given.
  /// Empty: the source has no such thing, and a message that it gives again is another one, unless the option `id` names what tells them apart.
  std::string place{};
  /// A number that grows from message to message, of a place that has one: their ids then lie beside each other in the queue's index, which makes
  /// many of them cheap.
  std::uint64_t order = 0;
  /// From where to go on behind it, of a source that nobody else remembers that for: Intake::position() at the next start.
  std::string position{};
};

/// Where a source puts what it has: our queue, on disk, or at once their destination. Messages are taken in the order in which they were given.
/// Lifetime/threads: used by the source's own thread
class Intake {
 public:
  virtual ~Intake() = default;
  /// Blocks while too many wait. @return false: the process stops, and the message was not taken
  virtual bool give(Incoming message) = 0;
  /// How many messages have been taken since the source began to run, oldest first: those need not be given again and are to be
  /// acknowledged, by the source's thread, in its own time. No other is.
  virtual std::uint64_t taken() const = 0;
  /// Blocks until all that was given has been taken, at most `patience`. @return whether it has
  virtual bool settle(std::chrono::milliseconds patience) = 0;
  /// Blocks for so long, less when the process stops. @return false: it stops
  virtual bool wait(std::chrono::milliseconds time) = 0;
  virtual bool stopping() const = 0;
  /// Incoming::position of the last message that was taken, also by an earlier run; empty: there is none.
  virtual std::string position() const = 0;
  /// The source is connected: ends what the last failure said about it.
  virtual void connected() = 0;
};

/// Messages that others have: a topic, a file, a schedule.
/// Lifetime/threads: made by one thread, run by another, which may wait for whatever it must
class Source {
 public:
  virtual ~Source() = default;
  /// Connects, and gives all there is to the intake, until it is told that the process stops; what blocks returns every half second to look.
  /// Before it returns, it settles what it has given and acknowledges that.
  /// @return ok: the source has ended, and has no more; an Error: it is run again after a pause that grows
  virtual core::Result<void> run(Intake& intake) = 0;
  /// Whether it is there, asked instead of run(): connects, takes nothing and changes nothing, within Destination::kLongest.
  /// @return what was found, in a few words or none; unimplemented: it can't be tried
  virtual core::Result<std::string> look() { return core::unimplemented("is not tried"); }
};

}  // namespace flexi::connectors
