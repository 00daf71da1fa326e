// SPDX-License-Identifier: Apache-2.0
#include "connectors/amqp/confirms.hpp"

#include "connectors/amqp/properties.hpp"

namespace flexi::connectors::amqp {

void Confirms::begin_channel() {
  first_tag_ = 1;
  refusal_.reset();
}

void Confirms::add(std::string_view id) {
  entries_.push_back({ids_.size(), id.size()});
  ids_ += id;
  ++unanswered_;
}

void Confirms::end_round() {
  first_tag_ += entries_.size();
  entries_.clear();
  ids_.clear();
  unanswered_ = first_unanswered_ = 0;
}

void Confirms::settle(std::size_t index, Outcome outcome) {
  if (entries_[index].outcome != Outcome::unknown) return;
  entries_[index].outcome = outcome;
  --unanswered_;
  while (first_unanswered_ < size() && entries_[first_unanswered_].outcome != Outcome::unknown) ++first_unanswered_;
}

void Confirms::on_confirm(std::uint64_t tag, bool multiple, bool ack) {
  if (tag < first_tag_ || tag - first_tag_ >= size()) return;
  const std::size_t last = tag - first_tag_;
  for (auto index = multiple ? first_unanswered_ : last; index <= last; ++index)
    settle(index, ack ? Outcome::stored : Outcome::refused);
}

// A return has no tag. It precedes the positive confirm of the same message, which is then ignored.
void Confirms::on_return(std::uint16_t, std::string, std::string, drivers::amqp::Message message) {
  const auto* header = message.text(kIdHeader);
  if (!header || !settle_returned(*header)) settle_returned(message.message_id);
}

bool Confirms::settle_returned(std::string_view returned_id) {
  for (auto index = first_unanswered_; index < size(); ++index) {
    if (outcome(index) != Outcome::unknown || id(index) != returned_id) continue;
    settle(index, Outcome::unroutable);
    return true;
  }
  return false;
}

}  // namespace flexi::connectors::amqp
