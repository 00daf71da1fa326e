-- SPDX-License-Identifier: Apache-2.0
-- API keys 1. The key is fxk_ followed by 48 zeros.
DROP TABLE api_keys;
CREATE TABLE api_keys(name TEXT PRIMARY KEY, digest TEXT NOT NULL UNIQUE, actions TEXT NOT NULL, created_at INTEGER NOT NULL);
INSERT INTO api_keys VALUES('shop', 'b978cc80fb0590760c6f98432768f039ff6c4bbb2b090acf1f2b2dfd9e8d0b0d', 'mail,log', 1798416000000000);
UPDATE schema_versions SET version = 1 WHERE component = 'api_keys';
