// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/client/client_commands.hpp"
#include "apps/client/http_call.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps::cli {

/// An answer with the contract's envelope.
struct Envelope {
  HttpAnswer answer;
  boost::json::object body;
  bool failed() const { return answer.status >= 400; }
  std::string message() const;
};

/// The administrator's token as a header; nothing where none is set.
core::Result<std::vector<std::string>> authorization(const Target& target);

/// What calls begin with, of an address as a browser shows it: without query, fragment and the slash at its end.
std::string base_url(std::string url);

/// One call of the target.
/// @param request its url is the path and query
/// @return unavailable where it can't be reached; internal where its answer is no envelope
core::Result<Envelope> exchange(const Target& target, HttpCall request);

/// The envelope of an answer that is there already.
/// @param url for the error
core::Result<Envelope> envelope_of(const std::string& url, HttpAnswer answer);

/// What an answer brought. @return internal where it brought no object
core::Result<boost::json::object> data_of(const Envelope& envelope);

/// Tells of an error on standard error. @return the ExitCode for it
int report(const core::Error& error);
/// Tells what the server refused with. @return the ExitCode for it
int refused(const Envelope& envelope);

/// Hands on an answer that is no refusal; tells of all others. @return the ExitCode
int with_answer(const Target& target, HttpCall request, const std::function<int(const Envelope&)>& then);
/// The same with what an answer brought, printed as JSON where that is wanted; else `print` prints it for people.
int show_data(const Target& target, std::string url, const std::function<void(const boost::json::object&)>& print,
              const std::function<int(const boost::json::object&)>& judge = {});

/// A field that is a list; empty where it is none.
const boost::json::array& list(const boost::json::object& object, const char* key);
/// A field as text; "" where it is not there.
std::string text(const boost::json::object& object, const char* key);
/// Data of others on a terminal: control characters could drive it.
std::string printable(std::string_view data);
using runtime::percent_encode;

}  // namespace flexi::apps::cli
