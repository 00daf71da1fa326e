// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

namespace flexi::runtime {

/// Kubernetes tells each container of every service near it, by variables that it names after the service: one called
/// "mail" gives MAIL_PORT=tcp://10.0.0.7:25, one called "flexi" FLEXI_SERVICE_HOST. They are no settings: takes those
/// out that look like ours.
/// @return their names
/// Source: https://kubernetes.io/docs/concepts/services-networking/service/#environment-variables
std::vector<std::string> drop_service_links(std::map<std::string, std::string>& environment);

}  // namespace flexi::runtime
