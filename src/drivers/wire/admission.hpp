// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "drivers/wire/ingress.hpp"

// Whom to believe about a message, by whichever transport it comes: who calls, its id, its time, its way, its deadline.
// A transport says what its wire said, and has nothing of this to decide. Any thread; nothing here waits.

namespace flexi::drivers::wire {

/// Whose words a message comes with.
enum class Door {
  broker,    ///< a caller's: it gets its id and its time here
  services,  ///< a broker's, or those of a caller who comes past it
};

/// Who answers behind one method, or one object, of a server; one of them at least is there.
struct Handlers {
  core::Handler* broker = nullptr;
  core::Handler* services = nullptr;
  std::span<const std::string> added{};  ///< Ingress::added

  /// What no service owns is the broker's, where there is one.
  Door door_to(std::string_view action) const;
  /// As door_to, but that administration goes to the broker where there is one.
  core::Handler& handler_of(std::string_view action) const;
};

/// Where a call comes from, as its transport judges it.
enum class From {
  here,       ///< this machine, which administers without a token
  elsewhere,  ///< another machine, or whoever can't be told from one
  queue,      ///< a queue, which has kept the message
};

/// What a wire calls the words of a caller, for errors.
struct Names {
  std::string_view key, peer_id, via, ack, accepted_at;
  std::string_view message;       ///< in which a caller may say the same: "the body"
  std::string_view token;         ///< what administration wants
  std::string_view deliver_at{};  ///< empty: a message can't be delayed by this wire
};

/// What was said of a message. Nothing of it is believed yet. Views; data() is null where nothing was said.
struct Claims {
  const Names& names;
  Door door = Door::broker;
  From from = From::elsewhere;
  std::string_view action{};
  std::string_view bearer{};          ///< what stands behind "Bearer"
  std::string_view process_key{};     ///< Process::process_key, of who knows it
  std::string_view address{};         ///< of who connects, without a port
  std::string_view key{}, own_key{};  ///< the caller's own id of the message: beside it, and in it
  std::string_view peer_id{};         ///< the id that a broker, or a queue, knows the message by
  std::string_view via{}, ack{};
  std::optional<core::Via> own_via{};  ///< as it stands in the message
  std::optional<core::Ack> own_ack{};
  std::string_view accepted_at{};       ///< RFC 3339, or microseconds since 1970
  std::int64_t accepted_at_micros = 0;  ///< the same where the wire has a number; 0: nothing was said
  std::string_view deliver_at{};        ///< RFC 3339
  std::string_view hops{}, client{};    ///< as in CallContext
  core::TraceContext trace{};
  std::optional<std::chrono::milliseconds> timeout{};
  /// A deadline that the transport keeps itself.
  core::CallContext::Clock::time_point latest = core::CallContext::Clock::time_point::max();
};

/// What the rules of one server are.
struct House {
  core::Via way;  ///< by which messages come that nobody has sent another way before
  std::string admin_token{}, process_key{};
  bool token_always = false, login_tokens = false;
  bool peers = true;  ///< whoever calls the services is a broker: false where the broker is here, and strangers with it
  std::chrono::milliseconds default_timeout{10'000}, max_timeout{60'000};
};
House house_of(const Ingress& ingress, core::Via way, std::chrono::milliseconds default_timeout,
               std::chrono::milliseconds max_timeout);

struct Now {
  core::Timestamp wall = std::chrono::system_clock::now();
  core::CallContext::Clock::time_point steady = core::CallContext::Clock::now();
};

/// What holds of a message.
struct Admitted {
  core::MessageId id{};
  bool id_from_caller = false;
  core::Via via = core::Via::automatic;
  std::optional<core::Ack> ack{};
  core::Timestamp accepted_at{}, deliver_at{};
  core::CallContext context{};
  bool own_call = false;  ///< a broker of this very process calls its services

  /// Puts into `request` what is neither its action nor its payload, and beside it what goes with it.
  void complete(core::Request& request, core::CallContext& beside) &&;
};

/// @return invalid_argument that names what is wrong; unauthenticated or permission_denied where the action is not for
/// this caller;
///         deadline_exceeded where its time is over
core::Result<Admitted> admit(const Claims& claims, const House& house, const Now& now = {});

/// Whether who claims this may read and administer without anybody being asked.
core::Result<void> check_administrator(const Claims& claims, const House& house);
/// Under which id a message is refused that was not understood: the caller's own where it is one, else a new one.
std::string id_of_refused(const Claims& claims, const House& house);

/// What stands behind "Bearer"; data() is null where nothing does. Source: RFC 9110 section 11.1, a scheme has no case
std::string_view bearer_of(std::string_view authorization);

/// A message that failed, for the log.
struct Failed {
  std::string_view action, id;
  const core::TraceContext& trace;
  bool own_call = false;
};
/// Writes what its caller must not read, every bug, and every service that is down. One warning per failed request:
/// where this process is the broker that calls, the broker's door says it.
void log_failure(runtime::LogSink& log, const Failed& failed, const core::Error& error);

}  // namespace flexi::drivers::wire
