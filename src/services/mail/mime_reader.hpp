// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/message_id.hpp"

namespace flexi::services::mail {

/// A file of a kept mail.
struct AttachedFile {
  std::string name, content_type;
  std::string content_id;  ///< of an inline image, without brackets
  std::size_t bytes = 0;
  std::string base64;  ///< its content, without line breaks
};

/// The inline images and attachments of a message that compose_mime() made, of this version or an earlier one. Of any
/// other message: none.
/// @param id the mail's: the boundaries follow from it
std::vector<AttachedFile> read_attachments(std::string_view mime, const core::MessageId& id);

}  // namespace flexi::services::mail
