// SPDX-License-Identifier: Apache-2.0
#include "pipeline/admin/reconcile.hpp"

#include <algorithm>
#include <set>

#include "core/part_checkpoint.hpp"
#include "pipeline/cluster/address_book.hpp"
#include "pipeline/cluster/parts.hpp"
#include "pipeline/progress.hpp"

namespace flexi::pipeline {

using core::EndpointIdentity;
using core::Result;

namespace {

/// The release before the journal remembered this many ids.
constexpr std::int64_t kDigestIdsAfterUpgrade = 1'000'000;

/// For a command that the operator can paste into a shell.
std::string shell_quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) c == '\'' ? quoted += "'\\''" : quoted += c;
  return quoted + "'";
}

/// For an action that reuses the former name of another, whose ids and consumer groups still have that name.
std::string numbered(const std::string& action, core::RowId flow) { return action + "--" + std::to_string(flow); }

bool is_steps(const EndpointIdentity& identity) { return identity.kind == kStepsKind; }

bool answers_to(const EndpointIdentity& stored, const std::string& text) {
  return !text.empty() && (text == stored.name || text == stored.address || text == stored.display ||
                           text == stored.plain_display || text == stored.label);
}

/// Each host has its own position in its own files.
bool is_on_same_host(const SourceSpec& spec, const core::SourceRow& row) {
  return spec.identity.host.empty() || row.identity.host.empty() || spec.identity.host == row.identity.host;
}
/// A destination has one cursor, wherever it is.
bool is_on_same_host(const DestinationSpec&, const core::CursorRow&) { return true; }

class Reconciler {
 public:
  Reconciler(core::Journal& journal, core::Journal::Snapshot stored, const SourceChoices& choices,
             const OtherProcesses& others)
      : journal_(journal), stored_(std::move(stored)), choices_(choices), others_(others), addresses_(stored_.sources) {
    for (const auto& row : stored_.flows) last_id_ = std::max(last_id_, row.id);
    for (const auto& row : stored_.cursors) last_id_ = std::max(last_id_, row.id);
    for (const auto& row : stored_.sources) last_id_ = std::max(last_id_, row.id);
  }

  Result<Reconciliation> run(const std::vector<FlowSpec>& specs) {
    for (const auto& spec : specs) configured_.insert(spec.action);
    std::vector<std::vector<const core::SourceRow*>> sources;
    for (const auto& spec : specs) {
      const auto flow = match_flow(spec);
      result_.actions.push_back({flow.id, match_cursors(spec, flow)});
      sources.push_back(match_endpoints(spec.sources, stored_.sources, flow.id));
    }
    // State moves between actions only after every action has claimed its own.
    for (std::size_t i = 0; i < specs.size(); ++i) match_moved_sources(specs[i], sources[i]);
    for (std::size_t i = 0; i < specs.size(); ++i)
      for (std::size_t j = 0; j < sources[i].size(); ++j) {
        FLEXI_TRY(auto source, resolve_source(specs[i], specs[i].sources[j], result_.actions[i].flow, sources[i][j]));
        for (const auto& pause : stored_.pauses)
          if (pause.endpoint == source.row.id) source.paused = pause.reason;
        if (const auto parallelism = specs[i].sources[j].parallelism; parallelism > 0)
          result_.parallelism_markers.push_back(parallelism_marker(source.row.id, parallelism));
        result_.actions[i].sources.push_back(std::move(source));
      }
    retire_unclaimed();
    if (std::ranges::any_of(specs, &FlowSpec::write_through)) note_abandoned_queues(specs);
    addresses_.stage(result_.changes);
    return std::move(result_);
  }

 private:
  core::FlowRow* find_flow(const std::string& action) {
    const auto found =
        std::find_if(stored_.flows.begin(), stored_.flows.end(), [&action](auto& row) { return row.action == action; });
    return action.empty() || found == stored_.flows.end() ? nullptr : &*found;
  }

  core::FlowRow* former_flow(const FlowSpec& spec) {
    return configured_.contains(spec.renamed_from) ? nullptr : find_flow(spec.renamed_from);
  }

  /// The offsets of a shared journal need not begin at 0.
  bool is_unused(const core::FlowRow& flow) const {
    if (!others_.is_cluster) return flow.end == 0;
    return std::ranges::none_of(stored_.cursors, [&flow](auto& row) {
      return row.flow == flow.id && (row.end > 0 || row.counts.accepted > 0);
    });
  }

  /// Numbers the addresses if they differ.
  /// @return whether the endpoint keeps the stored one, because another process names a newer one than `own`
  bool keeps_address(core::RowId endpoint, const EndpointIdentity& stored, const EndpointIdentity& own) {
    const bool differs = others_.is_cluster && stored.address != own.address;
    for (const auto* identity : {&stored, &own})
      if (differs && !addresses_.number_of(endpoint, *identity)) addresses_.add(endpoint, *identity, ++last_id_);
    if (const auto number = addresses_.number_of(endpoint, own)) result_.addresses.push_back(*number);
    if (!differs || addresses_.may_replace(endpoint, own, others_)) return false;
    result_.notes
        .push_back(own.label +
                   ": another process has newer settings for it, so these apply only once no such process is left");
    return true;
  }

  /// During a rolling update, a second cursor for another spelling of the host would deliver everything twice.
  void match_changed_hosts(const std::vector<DestinationSpec>& destinations, core::RowId flow,
                           std::vector<const core::CursorRow*>& matches) {
    for (std::size_t i = 0; others_.is_cluster && i < destinations.size(); ++i) {
      if (matches[i]) continue;
      // Several such destinations are paired in their order.
      const auto row = std::ranges::find_if(stored_.cursors, [&](auto& each) {
        return each.flow == flow && !each.parked && each.identity.name.empty() && !claimed_.contains(each.id) &&
               others_.configured.contains(each.id) &&
               differs_only_in_hosts(each.identity.address, destinations[i].identity.address);
      });
      if (row == stored_.cursors.end()) continue;
      matches[i] = &*row;
      claimed_.insert(row->id);
    }
  }

  core::FlowRow match_flow(const FlowSpec& spec) {
    auto *own = find_flow(spec.action), *former = former_flow(spec);
    if (former && (!own || is_unused(*own))) {
      // `renamed_from` may have been added after a first start under the new name, which left an unused flow.
      if (own) {
        own->action.clear();
        result_.changes.flows.push_back(*own);
      }
      former->action = spec.action;
      return result_.changes.flows.emplace_back(*former);
    }
    if (own) return *own;
    const auto id = ++last_id_;
    const bool taken = std::any_of(stored_.flows.begin(), stored_.flows.end(), [&spec](auto& row) {
      return row.first_action == spec.action;
    });
    return result_.changes.flows.emplace_back(core::FlowRow{id, spec.action,
                                                            taken ? numbered(spec.action, id) : spec.action});
  }

  /// Gives each spec without a match the newest unclaimed row that fits.
  template <class Spec, class Row>
  void claim(const std::vector<Spec>& specs, const std::vector<Row>& rows, std::vector<const Row*>& matches,
             auto fits) {
    for (std::size_t i = 0; i < specs.size(); ++i) {
      for (auto row = rows.rbegin(); !matches[i] && row != rows.rend(); ++row) {
        if (!claimed_.contains(row->id) && is_on_same_host(specs[i], *row) && fits(specs[i], *row)) {
          matches[i] = &*row;
          claimed_.insert(row->id);
        }
      }
    }
  }

  template <class Spec, class Row>
  std::vector<const Row*> match_endpoints(const std::vector<Spec>& specs, const std::vector<Row>& rows,
                                          core::RowId flow, std::vector<const Row*> matches = {}) {
    matches.resize(specs.size());
    const auto by = [&](auto fits) {
      claim(specs, rows, matches, [&](auto& spec, auto& row) {
        return row.flow == flow && is_steps(spec.identity) == is_steps(row.identity) && fits(spec, row.identity);
      });
    };
    by([](auto& spec, auto& stored) {
      return stored.name == spec.identity.name && (!stored.name.empty() || stored.address == spec.identity.address);
    });
    by([](auto& spec, auto& stored) { return answers_to(stored, spec.renamed_from); });
    by([](auto& spec, auto& stored) { return stored.address == spec.identity.address; });
    if (others_.is_cluster)
      claim(specs, rows, matches, [&](auto& spec, auto& row) {
        return row.flow == flow && addresses_.number_of(row.id, spec.identity).has_value();
      });
    return matches;
  }

  std::vector<core::RowId> match_cursors(const FlowSpec& spec, const core::FlowRow& flow) {
    const auto& destinations = spec.destinations;
    auto matches = match_endpoints(destinations, stored_.cursors, flow.id);
    const auto is_only = [&destinations](std::string EndpointIdentity::* field, const EndpointIdentity& identity) {
      return std::count_if(destinations.begin(), destinations.end(),
                           [&](auto& other) { return other.identity.*field == identity.*field; }) == 1;
    };
    // Imported from the request queue, which stored only the label. If two destinations fit that, the operator must
    // choose.
    claim(destinations, stored_.cursors, matches, [&](auto& destination, auto& row) {
      const auto& identity = destination.identity;
      const bool same = row.identity.label == identity.plain_label || row.identity.display == identity.plain_display;
      return row.flow == flow.id && row.identity.address.empty() && same &&
             is_only(&EndpointIdentity::plain_label, identity);
    });
    // A rotated token in a webhook's query.
    claim(destinations, stored_.cursors, matches, [&](auto& destination, auto& row) {
      const auto& identity = destination.identity;
      const auto has_base = [&](auto& other) {
        return other.flow == flow.id && !other.parked && other.identity.base == identity.base;
      };
      return has_base(row) && row.identity.name.empty() && is_only(&EndpointIdentity::base, identity) &&
             std::count_if(stored_.cursors.begin(), stored_.cursors.end(), has_base) == 1;
    });
    match_changed_hosts(destinations, flow.id, matches);

    std::vector<core::RowId> cursors;
    for (std::size_t i = 0; i < destinations.size(); ++i) {
      auto identity = destinations[i].identity;
      const auto* row = matches[i];
      if (row && keeps_address(row->id, row->identity, identity)) identity = row->identity;
      // A file stays on the host that began it.
      if (row && row->identity.address == identity.address && !row->identity.host.empty() && !identity.host.empty())
        identity.host = row->identity.host;
      cursors.push_back(row ? row->id : ++last_id_);
      if (!row || row->parked || row->identity != identity)
        result_.changes.cursors.push_back({cursors.back(), flow.id, identity, false,
                                           Progress{.next = flow.end}.encode()});
      if (row && !is_steps(identity) && !row->identity.address.empty() && row->identity.address != identity.address)
        result_.notes.push_back(identity.label + ": its " +
                                (row->identity.base == identity.base ? "query" : "address") +
                                " has changed, and its backlog of " +
                                std::to_string(row->counts.pending + row->counts.delayed) + " follows it");
    }
    return cursors;
  }

  void match_moved_sources(const FlowSpec& spec, std::vector<const core::SourceRow*>& matches) {
    claim(spec.sources, stored_.sources, matches, [this](auto& source, auto& row) {
      const auto choice = choices_.find(source.identity.label);
      return row.identity.kind == source.identity.kind &&
             row.identity.label == (choice == choices_.end() ? source.renamed_from : choice->second);
    });
    if (const auto* former = former_flow(spec))
      matches = match_endpoints(spec.sources, stored_.sources, former->id, std::move(matches));
  }

  void change_identity(core::SourceRow& row, const SourceSpec& spec) {
    const auto& identity = spec.identity;
    const bool has_moved = row.identity.address != identity.address;
    const auto saved = has_moved && others_.is_cluster ? addresses_.exchange_position(row, spec) : std::nullopt;
    if (row.identity.kind != identity.kind) row.checkpoint.clear();
    if (saved) row.checkpoint = checkpoint_on_return(row.checkpoint, *saved);
    if (saved)
      result_.notes.push_back(identity.label +
                              ": it has returned to an earlier address, and resumes at its position there");
    else if (has_moved)
      result_.notes.push_back(identity.label + ": its address has changed; it resumes if that is the same file, table "
                                               "or stream, and otherwise starts afresh");
    if (has_moved && !row.checkpoint.empty() && differs_only_in_hosts(row.identity.address, identity.address))
      result_.notes.push_back(identity.label + ": its former host and the new one may share a position; if the servers "
                                               "are unrelated, give the source another name");
    row.identity = identity;
  }

  Result<Reconciliation::Source> resolve_source(const FlowSpec& action, const SourceSpec& spec, core::RowId flow,
                                                const core::SourceRow* match) {
    const auto& identity = spec.identity;
    if (match) {
      auto row = *match;
      if (!keeps_address(row.id, row.identity, identity)) change_identity(row, spec);
      const auto parts = core::PartCheckpoint::decode(row.checkpoint);
      result_.has_parts |= parts.has_value();
      if (parts && parts->count > 1 && row.flow != flow)
        return core::conflict(match->identity.label + " has several parts, so it cannot move to " + action.action +
                              ": rename its action with renamed_from, or first run that without parallelism");
      row.flow = flow;
      row.retired = false;
      if (row != *match) result_.changes.sources.push_back(row);
      return Reconciliation::Source{std::move(row)};
    }
    const auto choice = choices_.find(identity.label);
    const bool chosen = choice != choices_.end();
    if (chosen && !choice->second.empty())
      return core::not_found(choice->second + " is not a former source of the same kind; " + identity.label + " " +
                             waiting_reason(identity));
    if (auto reason = chosen ? "" : waiting_reason(identity); !reason.empty()) {
      result_.notes.push_back(identity.label + " " + reason);
      return Reconciliation::Source{.waiting = std::move(reason)};
    }

    const bool taken = std::any_of(stored_.sources.begin(), stored_.sources.end(), [&](auto& other) {
      return other.flow != flow && other.first_action == action.action;
    });
    const auto owner = taken ? numbered(action.action, flow) : action.action;
    core::SourceRow row{
        .id = ++last_id_,
        .flow = flow,
        .identity = identity,
        .first_action = owner,
        .first_display = identity.plain_display,
        .id_seed = owner + "\n" + identity.address + (identity.host.empty() ? "" : "\n" + identity.host),
        .reader = spec.reader(owner),
        .checkpoint = spec.first_checkpoint};
    for (const auto& name : {action.action, action.renamed_from}) {
      if (chosen || taken || name.empty() || row.digest_ids_left > 0) break;
      FLEXI_TRY(const auto former, journal_.find_former_source(name, identity.plain_display));
      if (former) {
        row.checkpoint = former->checkpoint;
        row.digest_ids_left = kDigestIdsAfterUpgrade;
        row.first_action = name;
        row.reader = spec.reader(name);
      }
    }
    return Reconciliation::Source{result_.changes.sources.emplace_back(std::move(row))};
  }

  /// Empty unless a source of this kind has disappeared, which may be the same one under another spelling.
  std::string waiting_reason(const EndpointIdentity& identity) {
    const auto command = "`flexiconnect sources resume " + shell_quoted(identity.label);
    std::string labels, commands;
    for (const auto& row : stored_.sources) {
      if (claimed_.contains(row.id) || row.retired || row.identity.kind != identity.kind || is_on_other_host(row))
        continue;
      awaited_.insert(row.id);
      labels += (labels.empty() ? "" : ", ") + row.identity.label;
      commands += (commands.empty() ? "" : " or ") + command + " --from " + shell_quoted(row.identity.label) + "`";
    }
    if (labels.empty()) return {};
    return "is waiting, because it may be the removed " + labels +
           " and would then deliver its messages again. To continue from the old position, set renamed_from or run " +
           commands + "; to start afresh, run " + command + " --fresh`";
  }

  bool is_on_other_host(const core::SourceRow& row) const {
    return !row.identity.host.empty() && row.identity.host != others_.own_host;
  }

  void retire_unclaimed() {
    claimed_.insert(others_.configured.begin(), others_.configured.end());
    for (const auto& row : stored_.sources)
      if (!claimed_.contains(row.id) && !awaited_.contains(row.id) && !row.retired && !is_on_other_host(row))
        result_.changes.sources.emplace_back(row).retired = true;
    for (const auto& row : stored_.cursors) {
      if (claimed_.contains(row.id)) continue;
      if (!row.parked) result_.changes.cursors.emplace_back(row).parked = true;
      const auto label = shell_quoted(row.identity.label);
      if (const auto backlog = row.counts.pending + row.counts.delayed; backlog > 0)
        result_.notes.push_back(row.identity.label + " is no longer a destination, so its backlog of " +
                                std::to_string(backlog) + " is parked: run `flexiconnect backlog reassign " + label +
                                " DESTINATION` or `flexiconnect backlog discard " + label + "`");
    }
  }

  /// Where RabbitMQ is the buffer, a destination's label names its queue.
  void note_abandoned_queues(const std::vector<FlowSpec>& specs) {
    std::set<std::string_view> labels;
    for (const auto& spec : specs)
      for (const auto& destination : spec.destinations) labels.insert(destination.identity.label);
    for (const auto& row : stored_.cursors)
      if (!row.parked && !is_steps(row.identity) && !labels.contains(row.identity.label))
        result_.notes.push_back(row.identity.label +
                                " was renamed or removed, so nothing consumes its queue in RabbitMQ: if that has "
                                "messages, deliver or move them (docs/deployment/rabbitmq.md)");
  }

  core::Journal& journal_;
  core::Journal::Snapshot stored_;
  const SourceChoices& choices_;
  const OtherProcesses& others_;
  AddressBook addresses_;
  std::set<std::string> configured_;
  std::set<core::RowId> claimed_, awaited_;
  core::RowId last_id_ = 0;
  Reconciliation result_;
};

}  // namespace

Result<Reconciliation> reconcile(core::Journal& journal, const std::vector<FlowSpec>& specs,
                                 const SourceChoices& choices, const OtherProcesses& others) {
  FLEXI_TRY(auto stored, journal.load());
  const bool had_parts = !Layout::of(stored).flows.empty();
  remove_parts(stored);
  FLEXI_TRY(auto plan, Reconciler(journal, std::move(stored), choices, others).run(specs));
  plan.has_parts |= had_parts || !plan.parallelism_markers.empty();
  return plan;
}

}  // namespace flexi::pipeline
