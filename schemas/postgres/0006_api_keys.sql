-- SPDX-License-Identifier: Apache-2.0
-- API keys. This runs when the first key is added, so that an upgrade needs no CREATE privilege. The database's owner may also run it by hand.
CREATE TABLE IF NOT EXISTS public.flexi_api_keys (
  name text PRIMARY KEY,
  digest text NOT NULL UNIQUE, -- SHA-256 of the key, in hex
  actions text NOT NULL, -- separated by commas
  created_at timestamp NOT NULL -- UTC
);
