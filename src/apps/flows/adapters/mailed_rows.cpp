// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/adapters/mailed_rows.hpp"

#include <functional>

#include "apps/flows/endpoints.hpp"
#include "apps/flows/read_source.hpp"
#include "core/diagnostics.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::apps {

namespace {

void report_existing_rows(const runtime::NamedAddress& entry, core::Intake& intake) {
  if (!intake.checkpoint().empty()) return;
  const auto visit = [&intake](const core::Record&, const core::Origin&) {
    intake.diagnostics().report(
        "rows-mailed"_code,
        "this source begins with the rows that its table already has, and each causes a mail unless it is filtered out",
        "To stop that, run `flexiconnect flows pause`. To mail only new rows, read ?changes=TABLE&snapshot=no");
    return core::ok();
  };
  // The source itself reports any error.
  (void)read_source(entry, {.visit = visit, .limit = 1, .stopping = [&intake] { return intake.stopping(); }});
}

bool follows_from_first_row(const drivers::Endpoint& from) {
  const auto* connector = connector_of(from);
  if (!connector || !connector->open_database || (connector->is_finite && connector->is_finite(from))) return false;
  const auto is_on = [&from](const char* name) {
    return from.option(name).empty() || runtime::parse_switch(from.option(name)).value_or(true);
  };
  return is_on("snapshot") && is_on("follow");
}

}  // namespace

void detect_mailed_rows(pipeline::SourceSpec& spec, const runtime::NamedAddress& entry) {
  const auto from = drivers::Endpoint::parse(entry.url);
  if (!from || !follows_from_first_row(from.value())) return;
  spec.before_run = std::bind_front(report_existing_rows, entry);
}

}  // namespace flexi::apps
