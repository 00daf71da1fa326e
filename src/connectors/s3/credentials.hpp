// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

#include "connectors/s3/address.hpp"
#include "connectors/s3/signature.hpp"

namespace flexi::connectors::s3 {

/// Looks in the address, the variables and the profile, and then asks the services that variables or the option
/// `credentials` name. Temporary credentials are valid for at least five more minutes.
/// @return unauthenticated if none are configured
core::Result<Credentials> load_credentials(const Address& address, const std::function<bool()>& cancelled);

}  // namespace flexi::connectors::s3
