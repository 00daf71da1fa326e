// SPDX-License-Identifier: Apache-2.0
#include "services/mail/mail_service.hpp"

namespace flexi::services::mail {

using namespace std::chrono_literals;

void MailOptions::describe(runtime::OptionVisitor& v) {
  v.field("delivery", delivery, "mailbox catches mails, smtp sends them; auto sends them if smtp.host (MAIL_HOST) is set", {.never_empty = true, .one_of = "auto, mailbox, smtp", .audience = runtime::kEveryday});
  v.field("claim_grace", claim_grace, "If a process dies while sending a mail, another may send it after this time plus 30 s (or smtp.timeout, if shorter)", {.least = 100ms, .most = 1h});
  v.field("from_address", from_address, "Default sender; empty: noreply@ and mail.domain", {.also_env = "FROM_ADDRESS", .audience = runtime::kEveryday});
  v.field("from_name", from_name, "Display name of that sender", {.also_env = "FROM_NAME", .audience = runtime::kEveryday});
  v.field("domain", domain, "Domain in the mails' Message-ID", {.also_env = "MAIL_DOMAIN", .never_empty = true, .audience = runtime::kEveryday});
  v.field("templates_dir", templates_dir, "Folder with your mail templates, NAME.html and NAME.txt each, read at the start; empty: the built-in template", {.audience = runtime::kEveryday});
  v.field("entry_timeout", entry_timeout, "Longest time that a mail waits for its log entry", {.least = 0, .most = 1min, .audience = runtime::kInternal});
  v.field("render_threads", render_threads, "Long mails that are rendered at once", {.least = 1, .most = 64});
  v.field("render_queue", render_queue, "Long mails that may wait to be rendered; one more is refused with 429", {.least = 1, .most = 10'000});
}

runtime::Problems MailOptions::validate() const {
  auto problems = runtime::check_fields(*this);
  if (!from_address.empty()) {
    if (auto address = parse_address("from_address", from_address); !address) problems.push_back({"from_address", address.error().message});
  }
  if (auto name = check_header_text("from_name", from_name, 256); !name) problems.push_back({"from_name", name.error().message});
  if (!is_domain(domain)) problems.push_back({"domain", "must be a domain, e.g. example.com"});
  if (auto templates = MailTemplates::load(templates_dir); !templates) problems.push_back({"templates_dir", templates.error().message});
  return problems;
}

}  // namespace flexi::services::mail
