// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/log_owner.hpp"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "connectors/file/file_names.hpp"
#include "drivers/endpoint/name_filter.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/json_members.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

namespace {

constexpr std::size_t kContainerIdDigits = 64, kShortIdDigits = 12, kMaxDockerConfigBytes = 16 << 20;

struct ContainerFacts {
  std::string name{}, id{}, image{}, labels{}, pod{}, pod_namespace{};
};

std::string config_member(std::string_view object, std::string_view name) {
  runtime::JsonMembers parser;
  if (!parser.parse(object)) return {};
  const auto found = std::ranges::find(parser.members(), name, &runtime::JsonMember::name);
  if (found == parser.members().end() || found->kind == runtime::JsonMember::Kind::null) return {};
  return std::string(found->text);
}

core::Result<ContainerFacts> read_docker_config(const std::filesystem::path& log) {
  std::error_code error;
  const auto target = std::filesystem::canonical(log, error);
  const std::string file = (error ? log : target).parent_path() / "config.v2.json";
  FLEXI_TRY(const auto text, runtime::read_text_file(file, kMaxDockerConfigBytes));
  const auto name = config_member(text, "Name"), config = config_member(text, "Config");
  if (name.empty()) return core::invalid_argument(file + " names no container");
  const auto labels = config_member(config, "Labels");
  ContainerFacts facts{.name = name.substr(name.starts_with('/') ? 1 : 0),
                       .id = config_member(text, "ID").substr(0, kShortIdDigits),
                       .image = config_member(config, "Image"),
                       .pod = config_member(labels, "io.kubernetes.pod.name"),
                       .pod_namespace = config_member(labels, "io.kubernetes.pod.namespace")};
  runtime::append_without_whitespace(facts.labels, runtime::is_json(labels) ? labels : "{}");
  if (auto own = config_member(labels, "io.kubernetes.container.name"); !own.empty()) facts.name = std::move(own);
  return facts;
}

/// Kubernetes' names have no underscores.
/// @return empty unless there are three parts
std::vector<std::string> kubernetes_name_parts(const std::string& name) {
  if (std::ranges::count(name, '_') != 2) return {};
  const auto first = name.find('_'), last = name.rfind('_');
  return {name.substr(0, first), name.substr(first + 1, last - first - 1), name.substr(last + 1)};
}

/// The kubelet writes NAMESPACE_POD_UID/CONTAINER/0.log, and links POD_NAMESPACE_CONTAINER-ID.log to it.
core::Result<ContainerFacts> find_container(const std::filesystem::path& log) {
  auto docker = read_docker_config(log);
  if (docker || log.filename().string().contains("-json.log")) return docker;
  if (const auto parts = kubernetes_name_parts(log.filename()); !parts.empty() && parts[2].size() > kContainerIdDigits)
    return ContainerFacts{.name = parts[2].substr(0, parts[2].rfind('-', parts[2].find('.'))),
                          .pod = parts[0],
                          .pod_namespace = parts[1]};
  const auto folder = log.parent_path();
  if (const auto parts = kubernetes_name_parts(folder.parent_path().filename()); !parts.empty())
    return ContainerFacts{.name = folder.filename(), .pod = parts[1], .pod_namespace = parts[0]};
  return core::not_found(
      "the path is not like those in /var/log/pods, /var/log/containers or /var/lib/docker/containers");
}

std::string without_image_tag(const std::string& image) {
  return image.substr(0, image.find_first_of(":@", image.rfind('/') + 1));
}

bool has_labels(const ContainerFacts& facts, const std::string& wanted) {
  std::vector<std::string> labels;
  if (runtime::JsonMembers parser; parser.parse(facts.labels))
    for (const auto& label : parser.members()) {
      labels.emplace_back(label.name);
      labels.push_back(std::string(label.name).append("=").append(label.text));
    }
  return std::ranges::all_of(runtime::parse_list(wanted), [&](auto& one) {
    return drivers::NameFilter(one).selects(labels);
  });
}

bool is_selected_by(const ContainerFacts& facts, const formats::logs::ContainerOptions& options) {
  using drivers::NameFilter;
  return NameFilter(options.container).selects({facts.name}) &&
         NameFilter(options.image).selects({facts.image, without_image_tag(facts.image)}) &&
         NameFilter(options.pod).selects({facts.pod}) &&
         NameFilter(options.pod_namespace).selects({facts.pod_namespace}) && has_labels(facts, options.label);
}

std::string members_of(const ContainerFacts& facts) {
  std::string json;
  const auto append = [&json](const char* name, const std::string& value) {
    if (!value.empty()) runtime::append_json_string(json.append(",\"").append(name).append("\":"), value);
  };
  append("namespace", facts.pod_namespace);
  append("pod", facts.pod);
  append("container", facts.name);
  append("container_id", facts.id);
  append("image", facts.image);
  if (!facts.labels.empty()) json.append(",\"labels\":").append(facts.labels);
  return json;
}

}  // namespace

core::Result<LogOwner> LogOwner::of(const std::string& path, const formats::logs::ContainerOptions& options,
                                    const core::Diagnostics& diagnostics) {
  std::error_code ignored;
  const auto facts = find_container(std::filesystem::absolute(path, ignored).lexically_normal());
  if (facts)
    return LogOwner{.members = members_of(facts.value()), .is_selected = is_selected_by(facts.value(), options)};
  const auto problem = path + ": its container is unknown: " + facts.error().message;
  if (options.has_selection()) return core::not_found(problem);
  diagnostics.report("container-unknown"_code, problem);
  return LogOwner();
}

core::Result<void> check_container_options(const formats::ReadOptions& options, const std::string& path) {
  const auto& containers = options.containers;
  if (!containers.is_enabled()) return core::ok();
  if (options.format != "docker" && options.format != "cri")
    return core::invalid_argument("has options for container logs: add format=docker or format=cri");
  if (is_stream(path)) return core::invalid_argument("a pipe does not show its container: name the log files");
  if (options.format == "cri" && !(containers.image + containers.label).empty())
    return core::invalid_argument(
        "Kubernetes' log files have no image or label: select by namespace, pod or container");
  return core::ok();
}

}  // namespace flexi::connectors::file
