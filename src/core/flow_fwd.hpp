// SPDX-License-Identifier: Apache-2.0
#pragma once

// For a header that only names these types. A library is compiled as one unit, so a single needless include of
// source.hpp or destination.hpp makes each edit there recompile the whole library.

#include "core/diagnostics.hpp"
#include "core/record.hpp"
#include "core/result.hpp"

namespace flexi::core {

struct Origin;
struct SourcePlan;
class InputObserver;
class Intake;
class Source;

struct Outgoing;
struct Delivery;
class Destination;

}  // namespace flexi::core
