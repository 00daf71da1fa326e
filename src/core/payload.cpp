// SPDX-License-Identifier: Apache-2.0
#include "core/payload.hpp"

namespace flexi::core {

Payload::Payload(Json json) : shared_(new Shared(std::in_place, std::move(json))) {}
Payload::Payload(Credentials credentials) : shared_(new Shared(std::in_place, std::move(credentials))) {}
Payload::Payload(LogEntry entry) : shared_(new Shared(std::in_place, std::move(entry))) {}
Payload::Payload(Mail mail) : shared_(new Shared(std::in_place, std::move(mail))) {}

const Payload::Value& Payload::empty_json() {
  static const Value kEmpty;
  return kEmpty;
}

Payload::Value& Payload::own_value() {
  if (!shared_ || shared_->use_count() > 1) shared_ = new Shared(std::in_place, value());
  return shared_->value;
}

}  // namespace flexi::core
