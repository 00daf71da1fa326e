// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/admin/preview.hpp"

#include "apps/flows/admin/job_preview.hpp"
#include "apps/flows/flow_specs.hpp"
#include "apps/flows/step_settings.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/wire/json_codec.hpp"
#include "drivers/wire/service_answer.hpp"
#include "pipeline/delivery/outgoing_batch.hpp"
#include "pipeline/steps/forwarder.hpp"
#include "runtime/text/base64.hpp"
#include "runtime/text/json_fault.hpp"

namespace flexi::apps {

using core::Result;
using runtime::JsonWriter;

namespace {

void write_record_fields(JsonWriter& json, const core::Record& record) {
  json.field("payload", record.value_bytes());
  if (!runtime::is_utf8(record.value_bytes()))
    json.field("payload_base64", runtime::base64_encode(record.value_bytes()));
  if (record.key) json.field("key", *record.key);
  if (!record.content_type.empty()) json.field("type", record.content_type);
  if (record.headers.empty()) return;
  json.key("headers").begin_array();
  for (const auto& header : record.headers)
    json.begin_object().field("name", header.name).field("value", header.value.value_or("")).end_object();
  json.end_array();
}

void write_step_error(JsonWriter& json, const steps::StepError& error) {
  json.key("error")
      .begin_object()
      .field("step", error.step)
      .field("column", error.column)
      .field("message", error.message)
      .end_object();
}

void write_texts(JsonWriter& json, std::string_view name, const std::vector<std::string>& texts) {
  json.key(name).begin_array();
  for (const auto& text : texts) json.value(text);
  json.end_array();
}

/// As if a service had responded with this body.
Result<core::Reply> supplied_reply(const std::optional<std::string>& answer) {
  if (!answer)
    return core::invalid_argument(
        "a preview calls no service: supply its answer (--answer JSON), or ask for a real call (--call)");
  if (!drivers::wire::is_envelope(*answer)) return core::Reply{.data = *answer};
  FLEXI_TRY(const auto envelope, drivers::wire::read_envelope(*answer));
  if (envelope.error) return core::invalid_argument(envelope.message);
  return core::Reply{.data = envelope.data, .extra = drivers::wire::extra_of(*answer)};
}

class Preview final : private core::Steps::Sink {
 public:
  Preview(const services::broker::CustomActions& actions, const PreviewRequest& request, JobPreview job)
      : actions_(actions), action_(actions.at(request.action)), request_(request), job_(std::move(job)),
        texts_(after_job_steps(request.steps.value_or(action_.steps))), mirror_(actions, request.action, diagnostics_) {
  }

  Result<std::string> run() {
    FLEXI_TRY(compile_destinations());
    write_texts(json_.begin_object(), "steps", texts_);
    if (action_.job.sync) write_job();
    if (request_.is_remote && request_.inputs.size() == 0) {
      write_addresses("from", action_.from);
      write_addresses("to", action_.to);
    }
    auto chain = steps::Chain::compile(texts_, environment());
    if (chain) {
      chain.value()->observe({.applied = std::bind_front(&Preview::write_step, this),
                              .failed = [this](auto& error) { error_ = error; }});
      steps_.steps = std::move(chain).value();
    } else {
      write_step_error(json_, chain.error());
    }
    json_.key("inputs").begin_array();
    for (std::size_t i = 0; steps_.steps && i < request_.inputs.size(); ++i) write_input(request_.inputs[i]);
    if (steps_.steps) steps_.steps->report_warnings();
    json_.end_array();
    write_diagnostics();
    return json_.end_object().take();
  }

 private:
  static constexpr std::size_t kShownPerStep = 20, kShownRemotely = 1000, kShownBytesPerStep = 256 << 10;

  std::vector<std::string> after_job_steps(const std::vector<std::string>& own) const {
    auto texts = job_.steps;
    if (job_.has_action_steps) texts.append_range(own);
    return texts;
  }

  void write_job() {
    json_.key("job").begin_object().field("table", job_.table).field("table_steps", job_.steps.size());
    write_texts(json_, "tables", {job_.tables.begin(), job_.tables.end()});
    json_.end_object();
  }

  /// The addresses of the named entries, without secrets. The label of any other entry contains its address.
  void write_addresses(std::string_view side, const std::vector<runtime::NamedAddress>& entries) {
    json_.key(side).begin_object();
    for (const auto& entry : entries) {
      const auto endpoint = drivers::Endpoint::parse(entry.url);
      if (endpoint && !entry.name.empty()) json_.field(entry.name, endpoint.value().name);
    }
    json_.end_object();
  }

  void write_diagnostics() {
    auto found = request_.diagnostics->latest();
    for (auto& each : found) each.last_at = {};  // the same input gives the same preview
    runtime::write_diagnostics(json_.key("diagnostics"), found);
  }

  Result<void> compile_destinations() {
    const auto entries = action_.to.empty() ? std::vector<runtime::NamedAddress>(1) : action_.to;
    for (auto& identity : action_.to.empty() ? std::vector{core::EndpointIdentity{.label = request_.action}}
                                             : identities_of(request_.action, entries)) {
      const auto& entry = entries[destinations_.size()];
      FLEXI_TRY(const auto options, services::broker::DestinationOptions::of(entry, action_));
      destinations_.push_back({.identity = std::move(identity)});
      FLEXI_TRY(compile_expressions(destinations_.back(), entry.url, options, diagnostics_, mirror_.policy_of(entry)));
    }
    return core::ok();
  }

  steps::Environment environment() {
    auto environment = step_environment(request_.action, diagnostics_);
    environment.service = [this](const std::string& name) -> Result<steps::Environment::Service> {
      FLEXI_TRY(check_callable(actions_, name));
      if (request_.service) return request_.service(name);
      return steps::Environment::Service([this](auto, auto, auto done) { done(supplied_reply(request_.answer)); });
    };
    environment.optional_fields = job_.excluded;
    environment.mirror = mirror_.steps_policy();
    if (!request_.is_remote) return environment;
    std::set<std::string> allowed;
    const auto allow = [&allowed](const std::string& path, auto&) -> Result<void> {
      allowed.insert(path);
      return core::ok();
    };
    (void)steps::Chain::compile(after_job_steps(action_.steps), {.service = environment.service, .read_file = allow});
    environment.read_file =
        [allowed, read = environment.read_file](const std::string& path, auto& visit) -> Result<void> {
      if (allowed.contains(path)) return read(path, visit);
      return core::invalid_argument(
          "a server's preview reads only the files that the action's configured steps look up");
    };
    return environment;
  }

  void write_input(core::Entry input) {
    pipeline::Texts texts;
    outputs_ = {};
    error_.reset();
    if (const auto unwrapped = pipeline::unwrap(input, texts); !unwrapped)
      error_ = {.message = unwrapped.error().message};
    write_record_fields(json_.begin_object().key("input").begin_object(), input.record);
    json_.end_object().key("steps").begin_array();
    if (!error_ && texts_.empty()) outputs_.add(input);
    else if (!error_) (void)steps_.steps->run({&input, 1}, *this);  // the observer gets its error
    json_.end_array();
    if (error_) write_step_error(json_, *error_);
    json_.key("destinations").begin_array();
    for (const auto& destination : destinations_) write_destination(destination);
    json_.end_array().end_object();
  }

  void write_step(std::size_t step, const steps::Documents& documents) {
    json_.begin_object().field("step", texts_[step]).field("count", documents.size()).key("records").begin_array();
    std::string buffer;
    for (std::size_t i = 0, bytes = 0; i < std::min(documents.size(), kShownPerStep) && bytes < kShownBytesPerStep;
         ++i) {
      const auto record = documents[i].result(buffer);
      if (!record) break;
      bytes += record.value().value_bytes().size();
      write_record_fields(json_.begin_object(), record.value());
      json_.end_object();
    }
    json_.end_array().end_object();
  }

  void write_destination(const pipeline::DestinationSpec& destination) {
    json_.begin_object().field("label", destination.identity.label).key("records").begin_array();
    const auto shown = request_.is_remote ? std::min(outputs_.size(), kShownRemotely) : outputs_.size();
    if (shown < outputs_.size())
      diagnostics_.report("preview-shortened"_code, "only the first " + std::to_string(shown) + " outputs are shown");
    pipeline::OutgoingBatch batch;
    for (std::size_t i = 0; i < shown; ++i) {
      batch.reset(request_.action, destination, 1);
      const auto added = batch.add(outputs_[i], i);
      const auto* delivered = batch.records().empty() ? nullptr : &batch.records().front();
      write_record_fields(json_.begin_object(), delivered ? delivered->record : outputs_[i].record);
      json_.field("state", delivered ? "delivered" : added ? "filtered" : "failed");
      if (!added) json_.field("reason", added.error().message);
      if (delivered && !delivered->target.empty()) json_.field("target", delivered->target);
      json_.end_object();
    }
    json_.end_array().end_object();
  }

  bool finish(const core::Entry& input, std::span<const core::Steps::Output> outputs) override {
    pipeline::Forwarder forwarder(steps_, request_.action);
    for (std::size_t i = 0; i < outputs.size(); ++i) {
      forwarder.add(input, i, outputs[i]);
      outputs_.add(forwarder.back());
    }
    return true;
  }
  void reject(const core::Entry&, core::Error) override {}

  const services::broker::CustomActions& actions_;
  const services::broker::CustomActionOptions& action_;
  const PreviewRequest& request_;
  const JobPreview job_;
  const std::vector<std::string> texts_;

  pipeline::DestinationSpec steps_{};
  std::vector<pipeline::DestinationSpec> destinations_;
  const core::Diagnostics diagnostics_{request_.diagnostics, request_.action};
  const MirrorSteps mirror_;
  JsonWriter json_;
  // Of the current input.
  core::Batch outputs_;
  std::optional<steps::StepError> error_;
};

/// For an output of the action's steps, that is its input.
Result<std::string> find_retained_input(pipeline::Pipeline& pipeline, const std::string& action,
                                        const std::string& text, bool has_steps) {
  FLEXI_TRY(const auto id, core::MessageId::parse(text));
  FLEXI_TRY(const auto found, pipeline.find_messages(id));
  const auto own = std::ranges::find(found, action, &pipeline::MessageDetails::action);
  if (own == found.end() || !own->message)
    return core::not_found(action + " has no message " + text + ", or retention has deleted it");
  const bool is_input = own->destinations.front().receipt.action == action + "@" + std::string(pipeline::kStepsKind);
  return !has_steps || is_input || own->message->input_id.empty()
             ? own->entry
             : find_retained_input(pipeline, action, own->message->input_id, false);
}

}  // namespace

Result<std::string> preview(const services::broker::CustomActions& actions, const PreviewRequest& request) {
  if (!actions.contains(request.action)) return core::not_found("the settings have no action " + request.action);
  if (request.answer && !runtime::is_json(*request.answer))
    return core::invalid_argument(runtime::with_json_fault("the answer is not JSON", *request.answer));
  const auto& action = actions.at(request.action);
  if (!action.job.sync && !request.table.empty()) return core::invalid_argument("only a job with sync takes a table");
  JobPreview job;
  if (action.job.sync) {
    FLEXI_TRY(job, plan_job_preview(action, request.table, request.inputs));
  }
  return Preview(actions, request, std::move(job)).run();
}

Result<core::Reply> preview_message(const services::broker::CustomActions& actions, pipeline::Pipeline& pipeline,
                                    runtime::JsonObject& params) {
  PreviewRequest request{.is_remote = true,
                         .diagnostics =
                             std::make_shared<runtime::DiagnosticLog>(nullptr, pipeline.diagnostics().silenced())};
  FLEXI_TRY(request.action, params.required_string("action"));
  FLEXI_TRY(request.steps, params.strings("steps"));
  FLEXI_TRY(request.answer, params.string("answer"));
  FLEXI_TRY(const auto payload, params.string("payload"));
  FLEXI_TRY(const auto key, params.string("key"));
  FLEXI_TRY(const auto id, params.string("id"));
  FLEXI_TRY(const auto table, params.string("table"));
  FLEXI_TRY(params.nothing_unknown());
  request.table = table.value_or("");
  if (payload && id) return core::invalid_argument("give either payload, or the id of a retained message");
  if (payload)
    request.inputs.add({.record = {.value = payload, .key = key}, .accepted_at = std::chrono::system_clock::now()});
  if (id && actions.contains(request.action)) {
    if (actions.at(request.action).job.has_runs())
      return core::invalid_argument("the message of a job only starts a run: preview a row of its source instead");
    FLEXI_TRY(const auto entry,
              find_retained_input(pipeline, request.action, *id, !actions.at(request.action).steps.empty()));
    request.inputs.add_encoded(entry);
  }
  FLEXI_TRY(auto json, preview(actions, request));
  return core::Reply{.message = "ok", .data = std::move(json)};
}

}  // namespace flexi::apps
