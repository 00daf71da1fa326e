// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/mailer.hpp"

namespace flexi::apps {

/// The mailer of Settings::refuses_mail(). It fails as in an outage, so mails that are queued already wait for a
/// server.
class RefusingMailer final : public core::Mailer {
 public:
  static core::Error refusal() {
    return core::unavailable("this server sends no mail: set smtp.host (MAIL_HOST), or mail.delivery = \"mailbox\"");
  }

  core::awaitable<core::Result<core::Delivered>> deliver(core::RenderedMail, core::CallContext) override {
    co_return refusal();
  }
};

}  // namespace flexi::apps
