// SPDX-License-Identifier: Apache-2.0
#include "drivers/nats/server.hpp"

#include <unistd.h>

#include <algorithm>

#include "runtime/text/text_file.hpp"

namespace flexi::drivers::nats {

namespace {

/// Empty if the subject is valid. Source: https://docs.nats.io/nats-concepts/subjects
std::string problem_of(std::string_view subject, Server::Subject kind) {
  if (subject.empty()) return "names no subject: write nats://host:4222/orders.new";
  for (std::size_t begin = 0, end = 0; end < subject.size(); begin = end + 1) {
    end = std::min(subject.find('.', begin), subject.size());
    const auto token = subject.substr(begin, end - begin);
    const bool last = end == subject.size();
    if (token.empty() || subject.ends_with('.')) return "has a subject with an empty part between its dots";
    if (std::any_of(token.begin(), token.end(), [](unsigned char c) { return c <= ' ' || c == 0x7f; }))
      return "has a subject that contains a space";
    if (token == "*" || token == ">") {
      if (kind == Server::Subject::one) return "is a pattern: a destination must be one subject, without * and >";
      if (token == ">" && !last) return "has a subject with > before its end";
    }
  }
  return {};
}

}  // namespace

bool is_valid_name(std::string_view name) { return name.find_first_of(". *>/\\\t\r\n") == name.npos; }

core::Result<Server> Server::of(const Endpoint& endpoint, CommonOptions options, Subject subject) {
  if (!is_valid_name(options.stream))
    return endpoint.wrong("option stream must be a name without dots, spaces, slashes and wildcards");
  if (auto problem = problem_of(endpoint.path, subject); !problem.empty()) return endpoint.wrong(problem);
  Server server{.name = endpoint.name,
                .user = endpoint.user,
                .password = endpoint.password,
                .secure = endpoint.scheme == "natss",
                .subject = endpoint.path};
  server.hosts = endpoint.hosts_or("localhost", 4222);
  if (auto problem = options.problem(server.secure); !problem.empty()) return endpoint.wrong(problem);
  if (auto& file = options.credentials_file; !file.empty()) {
    file = runtime::expand_home(file);
    if (::access(file.c_str(), R_OK) != 0) return endpoint.wrong("credentials_file " + file + " can't be read");
  }
  server.options = std::move(options);
  return server;
}

}  // namespace flexi::drivers::nats
