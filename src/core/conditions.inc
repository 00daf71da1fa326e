// SPDX-License-Identifier: Apache-2.0
// Every code that can be reported, in alphabetical order: the fields of core::Condition. After a change, run
// `make reference`. Users' settings name codes, so removing or renaming one needs an upgrade step.

FLEXI_CONDITION("access-differs", note, per_problem,
  "In a PostgreSQL mirror, a role lacks a membership, or has other rights on the database itself or on an object of PostgreSQL or of an extension. It fails a cut-over.",
  "Have a superuser run the statements that the finding shows.")
FLEXI_CONDITION("array-changed", warning, per_problem,
  "A PostgreSQL array loses its bounds, or its JSON elements look like a further dimension.",
  "Read a view that casts the column to text.")
FLEXI_CONDITION("avro-union-ambiguous", warning, per_problem,
  "Two branches of an Avro union give the same JSON.",
  "Add a field that distinguishes them.")
FLEXI_CONDITION("binlog-not-retained", warning, per_problem,
  "Amazon RDS deletes its binary log early, so a snapshot or an outage can outlast it.",
  "Set `binlog retention hours` with `mysql.rds_set_configuration`.")
FLEXI_CONDITION("cascade-not-logged", warning, per_problem,
  "A MySQL foreign key may have changed rows, which the binary log omits.",
  "Leave snapshots on, so that the table is read again, or make these changes in the application.")
FLEXI_CONDITION("cast-not-applied", warning, per_problem,
  "A cast matches no column, or its table was created without it.",
  "Correct the cast, or copy the table again with `--snapshot`.")
FLEXI_CONDITION("charset-guessed", note, per_problem,
  "A CSV file is not UTF-8, and was read as Windows-1252 because it looks like Western European text.",
  "If letters are wrong, set `charset`.")
FLEXI_CONDITION("column-added", note, per_problem,
  "`create=yes` has added columns to a table, because its source has new ones.",
  "Earlier rows have NULL there. To fill them, use `sync`.")
FLEXI_CONDITION("column-change-waits", note, per_problem,
  "A created column keeps its type for now, usually because a view reads it. All rows were loaded.",
  "To change it now, drop the views that the note names, run `sync` again, and create them again.")
FLEXI_CONDITION("column-is-text", note, per_problem,
  "A created column is text, although most of its values look like numbers or dates.",
  "Set `null`, `decimal` or `dates`, remove the table or file, and run the command again; `copy` needs `--restart` for that.")
FLEXI_CONDITION("column-kept", warning, per_problem,
  "The source has dropped or replaced a column, and the mirror keeps the former one.",
  "Drop it from the mirror when you no longer need it.")
FLEXI_CONDITION("column-missing", note, per_problem,
  "A table has columns that its source lacks, so new rows get no value for them.",
  "If the source has renamed a column, restore the name in a step. Drop a column that you no longer need.")
FLEXI_CONDITION("column-not-copied", warning, per_problem,
  "A generated column is not copied to another kind of database.",
  "Compute it there from the other columns.")
FLEXI_CONDITION("column-not-in-source", warning, per_problem,
                "A mirror's step reads a column that the source's tables lack, or spell in another case.",
                "Correct the name. Until then, the step reads NULL in its place.")
FLEXI_CONDITION("column-restored", note, per_problem,
  "A column that `sync` had made text has a type again, because all its values fit that type.",
  "To keep a column as text, create it with `--cast COLUMN=text`.")
FLEXI_CONDITION("column-types-vary", warning, per_problem,
  "A value does not fit the type that a column has in the earlier files of its folder, so new files have another.",
  "Read the files with `union_by_name`, or copy all rows to a new folder. The option `cast` fixes a type.")
FLEXI_CONDITION("column-unfilled", warning, per_problem,
  "Debezium's events have a new column that has a default or was renamed. No event has its values for the existing rows.",
  "Fill the column with `UPDATE`, or let Debezium take a new snapshot.")
FLEXI_CONDITION("column-widened", note, per_problem,
  "A created column got a wider type, because new values did not fit its former one.",
  "Correct the source's value and copy the table again, or choose the type with `--cast`.")
FLEXI_CONDITION("columns-left-empty", warning, per_subject,
  "A PostgreSQL table's column `payload` takes the whole message, so the columns that match its fields stay empty.",
  "Add `payload=none` to fill the columns, or `payload=payload` to keep the whole message.")
FLEXI_CONDITION("columns-unrelated", warning, per_problem,
  "A file or download shares no column with the content that `--replace` would replace, so it may be an error page or a failed export. Nothing is replaced.",
  "Check the input. If all its columns have changed on purpose, silence this warning.")
FLEXI_CONDITION("connect-schema-found", note, per_subject,
  "A topic has rows in Kafka Connect's JSON, which are copied with their `schema` and `payload`.",
  "To read the rows with their types, add `format=connect`.")
FLEXI_CONDITION("connections-wait", warning, per_problem,
  "A listening source cannot accept further connections.",
  "Raise `max_connections` or `ulimit -n`.")
FLEXI_CONDITION("constraint-deferred", warning, per_problem,
  "A mirror lacks a constraint or unique index until it has caught up.",
  "Let the mirror catch up before a cut-over.")
FLEXI_CONDITION("constraint-missing", note, per_problem,
  "A mirror lacks a constraint of its source, or has not restored one of its own. It fails `verify --strict` and a cut-over.",
  "Correct the rows that violate the constraint, and add it.")
FLEXI_CONDITION("constraints-suspended", note, per_problem,
  "A mirror has dropped foreign keys or disabled triggers, because its role may not set `session_replication_role`.",
  "End the mirror with `--cut-over` or `--drain`, which restore them, before an application writes there.")
FLEXI_CONDITION("container-unknown", warning, per_subject,
  "The container of a log file cannot be found, so its lines lack their metadata.",
  "Read the logs where Docker or Kubernetes writes them, and mount the whole folder.")
FLEXI_CONDITION("copy-holds-messages", warning, per_problem,
  "Another saved copy holds undelivered messages of this source.",
  "Finish or remove that copy, or continue it with `--take-over`.")
FLEXI_CONDITION("copy-options-changed", warning, per_problem,
  "A copy resumes with other steps or format options, which apply only to new messages.",
  "If the source still has all its messages, empty every destination and add `--restart`.")
FLEXI_CONDITION("csv-header-doubtful", warning, per_problem,
  "The line that was taken for the CSV header may be a comment or data.",
  "Set `header=no`, `skip` or `delimiter`.")
FLEXI_CONDITION("csv-header-guessed", note, per_problem,
  "The CSV header contains a number, or lines above it were skipped.",
  "If the guess is wrong, set `header=no` or `skip`.")
FLEXI_CONDITION("csv-null-ambiguous", warning, per_problem,
  "A column has both null and empty text, which become the same CSV cell.",
  "Write JSON Lines to keep them apart.")
FLEXI_CONDITION("csv-quotes-doubtful", warning, per_problem,
  "Quotes in a TSV file enclose lines that are each a whole row, so they were read as ordinary characters.",
  "Set `quotes=no` if cells are never quoted, and otherwise `escape=none`.")
FLEXI_CONDITION("cursor-formats-mixed", warning, per_subject,
  "A SQLite cursor column has times in several formats, so rows can be missed.",
  "Use a `query` whose cursor is `julianday()` of the column.")
FLEXI_CONDITION("cursor-misses-late-rows", warning, per_problem,
  "A MySQL time cursor cannot see open transactions, so it misses rows that are later than `lag`.",
  "Read the primary with the `PROCESS` privilege, or use `changes`.")
FLEXI_CONDITION("cursor-row-changed", warning, frequent,
  "The last row that an integer cursor read has changed or is gone. Rows with reused numbers are skipped.",
  "If the table was restored or refilled, use `copy --restart` or `sources reset`.")
FLEXI_CONDITION("cursor-waits", warning, frequent,
  "Many rows wait because their time is too recent, or an older transaction is open.",
  "End that transaction, and check the column's time zone.")
FLEXI_CONDITION("date-as-text", note, per_problem,
  "A date or time column of the source is text in its mirror. It fails `verify --strict` and a cut-over.",
  "Correct the source's invalid values, and copy the table again.")
FLEXI_CONDITION("dates-ambiguous", note, per_problem,
  "A column has dates such as 03/04/2022, and none of them shows whether the day or the month comes first.",
  "Set `dates` to `dmy` or `mdy`.")
FLEXI_CONDITION("debezium-lossy", warning, per_problem,
  "A setting of Debezium has changed times or intervals in its events.",
  "Set `time.precision.mode=adaptive` and `interval.handling.mode=string` there.")
FLEXI_CONDITION("definition-differs", note, per_problem,
  "A view, routine, trigger, policy, constraint or enum has another definition in the mirror, the columns have another order, or a trigger or policy exists only there. It fails `verify --strict` and a cut-over.",
  "Repeat the source's change on the mirror.")
FLEXI_CONDITION("definition-hidden", note, per_problem,
  "MySQL hides a definition from one of the two users, so it is not compared.",
  "Grant `SHOW VIEW`, `TRIGGER` and the right to read routines.")
FLEXI_CONDITION("definition-incomplete", warning, per_problem,
  "A mirror could not create an extension, index or constraint of its source.",
  "Run the statement in the warning before a cut-over.")
FLEXI_CONDITION("document-incomplete", warning, per_subject,
  "An OpenSearch document lacks a large column that its update did not include.",
  "Take a new snapshot.")
FLEXI_CONDITION("document-outdated", warning, per_problem,
  "After a refused change, an OpenSearch document may keep an old value of a large column.",
  "Correct the cause, and set the column again or take a new snapshot.")
FLEXI_CONDITION("enum-label-added", note, per_problem,
  "The enum type of a cast got a further label, because a row has that value.",
  "Check that the application knows the label, or correct the source's row.")
FLEXI_CONDITION("expression-overridden", warning, per_problem,
  "A destination's own `when` or `shape` replaces that of its action.",
  "Use steps for what applies to all destinations.")
FLEXI_CONDITION("extension-rows-differ", note, per_problem,
  "The configuration table of a PostgreSQL extension, such as `cron.job`, has other rows in the mirror. A cut-over copies them into an empty table, and otherwise fails.",
  "Empty the mirror's table, and let both roles use all its rows. Or fill it yourself, and accept this with `--silence`.")
FLEXI_CONDITION("extension-unknown", warning, per_problem,
  "A file's extension looks mistyped, and selects no format.",
  "Correct the name, or set `format`.")
FLEXI_CONDITION("field-never-found", warning, per_problem,
  "An expression reads a field that no message has had so far.",
  "Check its spelling and case.")
FLEXI_CONDITION("file-kept", warning, per_problem,
  "A folder that `--replace` writes has a file of another origin, which readers may take for part of the result.",
  "Remove the file, or give the copy a folder of its own.")
FLEXI_CONDITION("file-names-collide", warning, per_problem,
  "The file system ignores case, so different values of a template share a file.",
  "If that is intended, use `lower()` in the template.")
FLEXI_CONDITION("file-not-written", warning, per_problem,
  "A Parquet or Avro file was not written, because messages are still waiting.",
  "Run the copy again.")
FLEXI_CONDITION("file-parts-skipped", note, per_problem,
  "A workbook has hidden sheets, or an archive has files without data, which are not read.",
  "To read one, name it with `sheet` or `member`.")
FLEXI_CONDITION("file-unfinished", warning, per_event,
  "A file or object was moved, replaced or deleted, possibly before all of it was read.",
  "Keep rotated files in their folder until they are read.")
FLEXI_CONDITION("file-unreadable", warning, per_problem,
  "One file of a source cannot be read. The others are read.",
  "Correct the file or its permissions.")
FLEXI_CONDITION("foreign-key-kept", note, per_problem,
  "A table that the source has dropped still has a foreign key in the mirror. A cut-over drops that key, except in SQLite.",
  "Drop the table.")
FLEXI_CONDITION("format-doubtful", warning, per_problem,
  "A file looks like CSV or JSON, but is read line by line.",
  "Set `format`.")
FLEXI_CONDITION("grants-differ", note, per_problem,
  "Two PostgreSQL databases have different grants. It fails a cut-over.",
  "Create the missing roles, or run `GRANT` or `REVOKE`.")
FLEXI_CONDITION("header-dropped", warning, per_subject,
  "A webhook does not get a header that is reserved, or has characters that HTTP forbids.",
  "Rename or encode the header with a step.")
FLEXI_CONDITION("header-not-utf8", warning, per_subject,
  "Bytes within a nested RabbitMQ header are not UTF-8, and are replaced.",
  "Publish them outside a table or array.")
FLEXI_CONDITION("id-counter-unreadable", warning, per_problem,
  "An export lacks the counter of user ids, so after its import a new user can get a deleted user's id.",
  "Grant the role `SELECT` on the sequence of `users.id`, and export again.")
FLEXI_CONDITION("id-in-two-shards", warning, per_subject,
  "Two MongoDB shards have a document with the same `_id`.",
  "Change one of them, and reset the source.")
FLEXI_CONDITION("id-reused", warning, per_problem,
  "A destination skipped a new message because it already had that id.",
  "Use unique ids, or raise `queue.keep_ids`.")
FLEXI_CONDITION("id-types-mixed", warning, per_problem,
  "Documents whose ids differ only in type, such as `1` and `\"1\"`, would share a row.",
  "Use `flexiconnect mirror`, which keeps them apart.")
FLEXI_CONDITION("ids-reassigned", warning, per_problem,
  "Another table refers to ids that the rows of `--replace` lack, so the database could give these ids to other rows. Nothing is replaced.",
  "Add the ids to the source, or use `--upsert` instead of `--replace`.")
FLEXI_CONDITION("index-truncated", warning, per_problem,
  "A truncate deletes all documents of an OpenSearch index.",
  "If other sources share the index, add `truncate=no`.")
FLEXI_CONDITION("index-value-inexact", warning, per_subject,
  "A search index keeps a value in its document, but searches and aggregations see another value or none.",
  "Create an index with another type for that field.")
FLEXI_CONDITION("json-member-dropped", warning, per_problem,
  "A JSON value repeats a member's name, and `jsonb` keeps only the last.",
  "Use a `json` column, or accept this with `round=yes`.")
FLEXI_CONDITION("json-spacing-lost", warning, per_problem,
  "A mirror does not keep the white space around a `json` value.",
  "If the exact text matters, use a `text` column.")
FLEXI_CONDITION("json-wrapped", note, per_problem,
  "A JSON file is one object with a list in it. The note says whether the rows are the items of that list.",
  "To choose, set `items`.")
FLEXI_CONDITION("key-changed", warning, per_event,
  "A table's key has changed, and its unread changes get the new key.",
  "Compare any mirror with `flexiconnect verify`.")
FLEXI_CONDITION("last-line-waits", note, per_subject,
  "The end of a followed file has not been read, because it may be the first part of a line or record.",
  "If the file is finished, add the missing line end, or read the file without `follow=yes`.")
FLEXI_CONDITION("lease-expired", warning, per_event,
  "A process lost its lease during a delivery, which may have overwritten later changes.",
  "Compare any mirror with `flexiconnect verify`.")
FLEXI_CONDITION("line-read-again", warning, per_problem,
  "The last line of a file was read while incomplete, and is now read again in full.",
  "Remove the partial message from the destination, and use `follow=yes` for files that grow.")
FLEXI_CONDITION("link-is-local", warning, per_problem,
  "The links in accounts' mails lead to `localhost`, which their recipients cannot open.",
  "Put your public address into `authentication.link_url`.")
FLEXI_CONDITION("lock-awaited", note, per_problem,
  "A replacement or `inspect` waits for another session's lock.",
  "End that session's transaction.")
FLEXI_CONDITION("log-entries-expired", warning, per_problem,
  "`log:` gets entries that are older than its retention, which will remove them.",
  "Raise `logs.retention_age` or `mongo.retention`.")
FLEXI_CONDITION("log-time-ignored", note, per_problem,
  "A line's time has no zone or an unknown format, so `log:` uses the time at which the line was read.",
  "Convert the field in a step, with `timestamp` or `parse_time`.")
FLEXI_CONDITION("lookup-empty", warning, per_problem,
  "The file of a `lookup` step has no rows.",
  "Check the file and its format.")
FLEXI_CONDITION("lookup-replaces-field", warning, per_problem,
  "A `lookup` step overwrites a field of the message.",
  "To keep both, write `as $.name`.")
FLEXI_CONDITION("mail-not-sent", warning, per_problem,
  "A production server has no SMTP server. It refuses mails.",
  "Set `smtp.host`. To keep mails in the built-in mailbox, or if you send none, set `mail.delivery` to `mailbox`.")
FLEXI_CONDITION("mapping-unavailable", warning, per_subject,
  "The mapping of a search index cannot be read or extended, so the server guesses the types of new fields.",
  "Grant these rights, or add `mapping=server`.")
FLEXI_CONDITION("mask-key-literal", warning, per_problem,
  "An expression hashes with a key such as `'${KEY}'`. Expressions expand no variables, so anyone can guess that key.",
  "Set `FLEXI_MASK_KEY`, call `hmac_sha256()` without a key, and copy the data again.")
FLEXI_CONDITION("mask-needed", warning, per_problem,
  "A live mirror with masks leaves out the values of a new table or column that could hold text.",
  "Mask, exclude or accept it, and copy the table again.")
FLEXI_CONDITION("mask-not-verified", warning, per_problem,
  "`verify` leaves out a column whose mask uses random numbers or the clock.",
  "Compute the mask from the row alone, for example with `sha256()`.")
FLEXI_CONDITION("messages-loop", warning, per_problem,
  "An action's source also reads what its destination writes.",
  "Narrow the source, or filter those messages out.")
FLEXI_CONDITION("migration-without-events", warning, per_event,
  "A migration may have changed rows without change events.",
  "Run `flexiconnect verify`, and take a new snapshot of a table that differs.")
FLEXI_CONDITION("mirror-restored", warning, per_event,
  "A mirror's table, collection or index was restored, emptied or written by another program.",
  "Run `flexiconnect verify`, or take a new snapshot.")
FLEXI_CONDITION("mqtt-queue-full", warning, per_event,
  "Exactly 1,000 messages were waiting, so mosquitto may have dropped later ones.",
  "Raise its `max_queued_messages`.")
FLEXI_CONDITION("mqtt-refusals-hidden", warning, per_problem,
  "With MQTT 3.1.1, a message that the server's access rules drop counts as delivered.",
  "Check those rules, or use `version=5`.")
FLEXI_CONDITION("mqtt-session-reused", warning, per_subject,
  "An MQTT session has an earlier subscription, whose messages are skipped.",
  "Use one `client_id` for each topic.")
FLEXI_CONDITION("name-ambiguous", warning, per_problem,
  "An expression uses a built-in name, such as `id`, and the message has a field of that name.",
  "For the field, write `$.id`.")
FLEXI_CONDITION("nats-consumer-unsafe", warning, per_problem,
  "An existing JetStream consumer can lose messages, or deliver other subjects.",
  "Correct its `max_deliver` or `filter_subject`, or choose another `group`.")
FLEXI_CONDITION("nats-core", warning, per_problem,
  "With core NATS, disconnected subscribers miss messages.",
  "Use a JetStream stream if every message matters.")
FLEXI_CONDITION("nats-stream-optional", warning, per_problem,
  "A NATS address falls back to core NATS if no stream has its subject.",
  "Add `stream=NAME`.")
FLEXI_CONDITION("never-copied", note, per_problem,
  "A PostgreSQL mirror lacks a publication, subscription, event trigger, foreign server, user mapping or database setting, which may hold a secret or reach other servers. It fails a cut-over.",
  "Create those that the new database needs, and accept the rest with `--silence`.")
FLEXI_CONDITION("not-copied", note, per_problem,
  "The source has views, triggers, grants or other objects that its mirror lacks.",
  "Between PostgreSQL databases, use `--cut-over` or `--whole-schema`. Otherwise edit and run the SQL file that `mirror` names.")
FLEXI_CONDITION("not-created", note, per_problem,
  "A cut-over or `--whole-schema` cannot create an object of the source, and therefore fails.",
  "Create the object or its missing role. With `--silence not-created`, all other objects are still created.")
FLEXI_CONDITION("not-masked", note, per_problem,
  "A mirror with only filters or steps copies a new table or column as it is, or a first run a table like a masked one.",
  "If it holds private data, give it a mask. With masks, silencing this code accepts all new tables and columns.")
FLEXI_CONDITION("object-exists", warning, per_subject,
  "The object that an address names exists, so further messages get other names.",
  "Name a folder instead, or remove the object first.")
FLEXI_CONDITION("open-files-limit", warning, per_problem,
  "Not all followed files can be kept open, so one that is deleted may lose its last lines.",
  "Raise `ulimit -n`.")
FLEXI_CONDITION("option-in-query", warning, per_problem,
  "An option of an HTTP source is in the query, and is sent to the API.",
  "Write options after a `#`.")
FLEXI_CONDITION("order-changed", warning, per_problem,
  "Later messages have overtaken one that a queue or stream refused.",
  "Check the server's limits. For RabbitMQ, `max_in_flight=1` keeps the order.")
FLEXI_CONDITION("origin-not-kept", warning, per_problem,
  "`origin()` is null for messages that arrived before an expression used it.",
  "Read their source again.")
FLEXI_CONDITION("owner-differs", note, per_problem,
  "A PostgreSQL object has another owner in the mirror. It fails a cut-over if that changes what a role may do.",
  "Create the source's role, and make the mirror's role a member of it. If the application will log in as the new owner, accept it with `--silence`.")
FLEXI_CONDITION("pages-missed", warning, per_problem,
  "An HTTP source may not read all pages of its API.",
  "Set the paging option that the warning names.")
FLEXI_CONDITION("partition-suggested", note, per_problem,
  "A run of `sync` with a new filter has deleted rows, or one with `--keep` has overwritten rows of another source.",
  "If the run should own only a part of the table, such as one day or tenant, give it `--partition COLUMN=VALUE`.")
FLEXI_CONDITION("partition-values-missing", warning, per_subject,
  "Rows lack the values in their folder names, such as `day=2026-01-01`.",
  "Add the step that the warning shows.")
FLEXI_CONDITION("parts-idle", warning, per_problem,
  "An action has more parts than its topic has partitions. The idle parts still take their share of its quota and rate.",
  "Lower `parallelism`, or add partitions.")
FLEXI_CONDITION("pattern-unmatched", warning, per_problem,
  "A pattern of `--include` or `--exclude` matches no table.",
  "Check its spelling and case.")
FLEXI_CONDITION("payload-column-guessed", warning, per_problem,
  "A PostgreSQL source reads one column where whole rows may be meant, or the reverse.",
  "Set `payload` to a column, or to `none`.")
FLEXI_CONDITION("placeholder-literal", warning, per_problem,
  "An address has a placeholder such as `%Y` or `%{host}`, or a header has `{{ … }}`. It is used as plain text.",
  "Use an address template, or the step `header`.")
FLEXI_CONDITION("preview-shortened", note, per_problem,
  "A server's preview shows only the first outputs.",
  "Run `flexiconnect try` on a file to see all.")
FLEXI_CONDITION("proxy-limit-reached", warning, per_subject,
  "An address that seems to be a proxy or backend has reached `mails_per_client`, so none of its users gets a link.",
  "List it in `http.trusted_proxies`, and let it send `X-Forwarded-For`.")
FLEXI_CONDITION("proxy-not-listed", warning, per_subject,
  "A private address sends `X-Forwarded-For` but is not trusted, so its users share the limits of one client.",
  "List it in `http.trusted_proxies`.")
FLEXI_CONDITION("publication-blocks-writes", warning, per_problem,
  "A publication omits generated columns of a replica identity, so updates and deletes fail on the source.",
  "Run the statement in the warning.")
FLEXI_CONDITION("query-not-encoded", warning, per_problem,
  "The `query` of an address has a `%` that was read as an escape, so other SQL runs than was written.",
  "Pass the SQL with `--query` or the action's `query`, or write `%25` for each `%`.")
FLEXI_CONDITION("queue-not-served", warning, per_problem,
  "Requests are queued for an action that has been removed or renamed, or that no longer has a `url`. They wait.",
  "Restore the action until they are delivered, or set `renamed_from` on the action that has its `url`.")
FLEXI_CONDITION("records-lost", warning, per_event,
  "A source has or may have lost records before they were read.",
  "Remove the cause that the warning names. It is often the server's retention.")
FLEXI_CONDITION("records-repeat", warning, per_problem,
  "A source may read records a second time.",
  "Set `id` to a unique field, so that duplicates are dropped.")
FLEXI_CONDITION("references-hidden", warning, per_problem,
  "`--replace` would remove keys to which a table may refer that the MySQL user cannot see. Nothing is replaced.",
  "Grant the user `SELECT` on the referring table, or on the whole database.")
FLEXI_CONDITION("references-unchecked", note, per_problem,
  "`--replace` has checked only the foreign keys of the tables that the MySQL user can see.",
  "Grant the user `SELECT` on the whole database.")
FLEXI_CONDITION("replay-overwrites", warning, per_problem,
  "A replayed message overwrites later changes of its key.",
  "Send the current values again, or run `flexiconnect verify`.")
FLEXI_CONDITION("replica-role-denied", warning, per_problem,
  "The role of a PostgreSQL mirror cannot write tables that have foreign keys or triggers.",
  "Have a superuser run the statement in the warning.")
FLEXI_CONDITION("restore-undetectable", warning, per_subject,
  "A restore of the destination would go unnoticed, usually for lack of a permission.",
  "Give the login access to what the warning names.")
FLEXI_CONDITION("retention-shortened", warning, per_problem,
  "The data folder's disk is nearly full, so delivered messages are deleted before their retention ends.",
  "Enlarge the disk, or lower `retention_max_bytes`.")
FLEXI_CONDITION("rollover-may-duplicate", warning, per_problem,
  "A batch that is retried after an OpenSearch rollover may be stored twice.",
  "Allow the login to read the indexes.")
FLEXI_CONDITION("row-dropped", warning, per_problem,
  "A trigger, rule or constraint has dropped a row, which counts as delivered.",
  "To get a dead letter, let it raise an error.")
FLEXI_CONDITION("rows-appended", note, per_problem,
  "A copy without saved state adds its whole source to a table or folder that already has rows.",
  "If those rows came from the same source, use `sync`, which does not double them.")
FLEXI_CONDITION("rows-hidden", note, per_problem,
  "PostgreSQL's row-level security may hide rows from the source's role. `sync` and `--replace` then change nothing.",
  "Use a role with `BYPASSRLS`. To accept only the visible rows, add `--silence rows-hidden`.")
FLEXI_CONDITION("rows-mailed", warning, per_problem,
  "A source begins with a table's existing rows, and each causes a mail.",
  "To mail only new rows, read `changes=TABLE&snapshot=no`.")
FLEXI_CONDITION("rows-orphaned", warning, per_problem,
  "After `--replace`, a foreign key in SQLite would refer to a missing row. Nothing is replaced.",
  "Add that row to the source, or first delete the rows that refer to it.")
FLEXI_CONDITION("rows-outdated", note, per_problem,
  "By `--cursor`, rows of a file or an API are older than the stored ones, so `sync` has not written them. An empty cursor counts as oldest.",
  "If the stored rows are wrong, as after a mistyped date, run once without `--cursor`.")
FLEXI_CONDITION("rows-read-again", warning, frequent,
  "The rows that share the last cursor value are read again.",
  "Write with `upsert`, so that they are not doubled.")
FLEXI_CONDITION("rows-replaced", note, per_problem,
  "With `own=yes`, a mirror deletes existing rows that differ from the source's.",
  "Exclude a table whose rows belong to the new database, such as the record of applied migrations.")
FLEXI_CONDITION("sequence-behind", warning, per_problem,
  "A sequence of the destination may issue numbers that copied rows already have.",
  "Set the sequence before an application writes there.")
FLEXI_CONDITION("sequence-unmatched", note, per_problem,
  "Only one side of a mirror has a sequence, so its value is not copied. It fails `verify --strict` and a cut-over.",
  "Create or set the sequence yourself.")
FLEXI_CONDITION("sequence-unordered", warning, per_problem,
  "A cursor's sequence has a cache or cycles, so rows can be skipped.",
  "Alter it to `CACHE 1 NO CYCLE`.")
FLEXI_CONDITION("server-not-durable", warning, per_problem,
  "A server's settings let it lose writes that it has confirmed.",
  "Change the setting that the warning names.")
FLEXI_CONDITION("setting-access", warning, per_problem,
  "A setting exposes a password, or does not give the access that seems intended.",
  "Change the setting as the warning says.")
FLEXI_CONDITION("setting-doubtful", warning, per_problem,
  "A setting is ignored, or may not mean what was intended.",
  "Change the setting as the warning says.")
FLEXI_CONDITION("settings-differ", note, per_problem,
  "Two PostgreSQL databases differ in a setting that changes results, such as `search_path`. It fails a cut-over.",
  "Run `ALTER DATABASE … SET` or `RESET` on the mirror.")
FLEXI_CONDITION("single-reader-needed", warning, per_problem,
  "With RabbitMQ as the buffer, each broker reads this source, which doubles its messages.",
  "Run one broker, or set `journal.url`.")
FLEXI_CONDITION("slot-kept", note, per_problem,
  "After a cut-over, the source still has a replication slot of FlexiConnect, which retains WAL.",
  "Unless another flow reads it, use `flexiconnect slots drop`.")
FLEXI_CONDITION("snapshot-fewer-jobs", note, per_subject,
  "A further connection for a snapshot has failed, so the others read its share.",
  "Allow the user more connections, or lower `jobs`.")
FLEXI_CONDITION("snapshot-not-consistent", warning, per_problem,
  "A single snapshot may show a table or collection at another moment than the others.",
  "Stop its writers during the snapshot, or run a live mirror.")
FLEXI_CONDITION("snapshot-renewed", note, per_subject,
  "`sync` reads a table from a later snapshot than others, because the first has ended, a migration has changed the table, or another run has written it.",
  "If all tables must show one moment, run it again.")
FLEXI_CONDITION("snapshot-repeated", warning, per_event,
  "A table gets a new snapshot, and its mirrors are emptied first.",
  "If other sources write the same table, add `own=no` to the destination.")
FLEXI_CONDITION("source-missing", warning, per_problem,
  "A stream or collection does not exist, and is read as an empty one.",
  "Check its name.")
FLEXI_CONDITION("sqlite-not-wal", warning, per_problem,
  "A followed SQLite file is not in WAL mode, so its writers can fail while it is read.",
  "Run `PRAGMA journal_mode = WAL`.")
FLEXI_CONDITION("state-table-published", warning, per_problem,
  "A PostgreSQL publication would include a new state table of FlexiConnect, which stops each subscriber that lacks it. Nothing is written.",
  "Run the statement in the error on each subscriber, and then silence this code.")
FLEXI_CONDITION("statement-logged", warning, per_problem,
  "A MySQL session logged a statement instead of its rows, so changes may be missing.",
  "Use `binlog_format=ROW` in all sessions, and run `flexiconnect verify`.")
FLEXI_CONDITION("steps-lack-value", warning, per_problem,
  "An update omits an unchanged large value that a mirror's steps need.",
  "Give the source table `REPLICA IDENTITY FULL`.")
FLEXI_CONDITION("steps-need-snapshot", warning, per_problem,
  "A mirror has rows that an older release or other steps wrote, and that its steps would mask or remove.",
  "Copy its tables again.")
FLEXI_CONDITION("steps-not-mirrored", warning, per_problem,
  "A mirror's steps cannot be applied to all its keys, updates or deletes, so it may keep rows or values that they exclude.",
  "Correct what the warning names, and take a new snapshot.")
FLEXI_CONDITION("subfolders-skipped", warning, per_subject,
  "A folder has subfolders that are not read, because they are not named `NAME=VALUE`.",
  "End the path with `/**` to read them, or with `/*` to read only the folder's own files.")
FLEXI_CONDITION("subset-empty", warning, per_problem,
  "A table has rows, but none meets its condition of `--subset`.",
  "Check the condition's values and their types.")
FLEXI_CONDITION("subset-orphans", warning, per_problem,
  "Rows of a subset refer to rows that were not found in the source. They are copied as they are.",
  "Correct those rows in the source, or choose the missing rows with another `--subset`.")
FLEXI_CONDITION("subset-unreached", note, per_problem,
  "Foreign keys link a table to a subset, but the subset needs none of its rows.",
  "To copy its rows and all that they refer to, add `--subset TABLE:true`, or `--subset '*:true'` for all such tables.")
FLEXI_CONDITION("subset-unrelated", note, per_problem,
  "No foreign key links a table to a subset, so it is copied whole.",
  "To copy less of it, give it a `--subset` of its own, or `--exclude` it.")
FLEXI_CONDITION("syslog-divided", warning, per_subject,
  "A syslog message has more than 256 KiB, and is divided.",
  "Send shorter messages.")
FLEXI_CONDITION("syslog-incomplete", warning, per_subject,
  "A connection was closed in the middle of a syslog message.",
  "Check the sender and its framing.")
FLEXI_CONDITION("syslog-unparsed", warning, per_subject,
  "A message is not syslog, and is kept as text.",
  "If that is expected, add `format=text`.")
FLEXI_CONDITION("table-created", note, per_problem,
  "`create=yes` or `sync` has created a table with these columns. Of several tables, `sync` gives only the names.",
  "For other types, create the table yourself, or add `types` to a CSV source.")
FLEXI_CONDITION("table-dropped", warning, per_problem,
  "A table that a flow had filled no longer exists. The table that `create=yes` makes in its place lacks the earlier rows.",
  "To read them again, use `copy --restart` or `sources reset`. `sync` does so by itself.")
FLEXI_CONDITION("table-kept", warning, per_problem,
  "The source has replaced a table, and the mirror keeps the former one. It fails a cut-over if that table may hide another in the search path.",
  "Drop it when you no longer need it.")
FLEXI_CONDITION("table-left", note, per_problem,
  "The source no longer has a table that `sync` or a mirror has written, so its copy is no longer updated.",
  "Drop the copy, or remove its folder. After `sync`, also delete its row from `flexiconnect_syncs`.")
FLEXI_CONDITION("table-left-empty", note, per_problem,
  "A table is empty, while a mirror has filled one of the same name in another schema. It fails `verify --strict` and a cut-over.",
  "If the application uses the empty table, add `--schema`.")
FLEXI_CONDITION("table-log-ignored", warning, per_problem,
  "A Delta or Iceberg table is read as plain files, which include deleted and replaced rows.",
  "Export the table with a tool that reads its log, and copy the export.")
FLEXI_CONDITION("table-name-similar", warning, per_problem,
  "A mirror creates a table beside one that has rows, and whose name differs only in case.",
  "To fill that one instead, drop the new table, and add `?own=yes` and `--restart`.")
FLEXI_CONDITION("table-no-longer-read", warning, per_problem,
  "A table was dropped, renamed or excluded. Destinations keep its rows.",
  "Drop it there when you no longer need it.")
FLEXI_CONDITION("table-not-empty", warning, per_problem,
  "A snapshot begins in a table that has rows, so it keeps those that the source has deleted.",
  "Empty the table, and reset the source.")
FLEXI_CONDITION("table-read-again", warning, per_event,
  "A source's table was replaced or restored, so all its rows are read.",
  "Check the destination for duplicates, or write with `upsert`.")
FLEXI_CONDITION("table-read-once", warning, per_problem,
  "A table has no integer column `id`, so it is read once and not followed.",
  "For a fresh export at each run, add `--replace`. Otherwise set `cursor` to a column, or to `none`.")
FLEXI_CONDITION("table-shared", warning, per_problem,
  "Several sources write one table, so a truncate or migration of one cannot apply to its own rows alone.",
  "Give each source its own table. `own=no` skips truncates.")
FLEXI_CONDITION("text-not-unicode", warning, per_problem,
  "A MySQL column has text that cannot be converted to Unicode, and is changed.",
  "Correct its values or its character set.")
FLEXI_CONDITION("time-zone-assumed", note, per_problem,
  "A mirror takes the times of a Django application for UTC.",
  "If the application has `USE_TZ = False`, add `--cast datetime=timestamp --restart`.")
FLEXI_CONDITION("time-zone-dropped", warning, per_problem,
  "A time was stored without its time zone.",
  "Use a type with a time zone, or accept this with `round=yes`.")
FLEXI_CONDITION("time-zone-unknown", warning, per_problem,
  "A schedule runs in UTC, because the zone in `TZ` is unknown.",
  "Correct `TZ`, and install the package tzdata.")
FLEXI_CONDITION("times-kept-as-stored", note, per_problem,
  "A SQLite column is declared as a date or timestamp, but its copy is created for text or numbers.",
  "Correct the values that are no times, or accept the rounding of nanoseconds with `round=yes`.")
FLEXI_CONDITION("times-shifted", note, per_problem,
  "A mirror's column without a time zone gets instants in UTC, while the source shows them in another zone. It fails `verify --strict` and a cut-over.",
  "Accept it with `--silence`, and run the printed `UPDATE` after the cut-over, unless the application uses UTC.")
FLEXI_CONDITION("timestamp-replaced", warning, per_problem,
  "A Kafka topic refuses a message's timestamp, so messages get the current time.",
  "Raise the topic's `message.timestamp` limits, or add `timestamp=now`.")
FLEXI_CONDITION("tls-handshake-failed", warning, per_problem,
  "A client of a listening source has failed the TLS handshake.",
  "Check that the client uses TLS, and that each side trusts the other's certificate.")
FLEXI_CONDITION("too-many-topics", warning, per_problem,
  "Messages alternate among more Kafka topics than are kept open, which is slow.",
  "Raise `max_topics`.")
FLEXI_CONDITION("topics-not-checked", note, per_problem,
  "The topics of a Kafka template depend on the messages, so they were not checked.",
  "Make sure that they exist, or that the server creates them.")
FLEXI_CONDITION("trigger-column-null", note, per_problem,
  "A column that only the mirror has, and that one of its triggers names, has NULLs. It fails `verify --strict` and a cut-over.",
  "Fill the column with `UPDATE`, or copy again with `triggers=all`.")
FLEXI_CONDITION("trigger-fires", warning, per_problem,
  "A trigger, rule or foreign key of a mirror acts on the changes.",
  "Add `triggers=none`, or `triggers=all` to keep it.")
FLEXI_CONDITION("triggers-hidden", warning, per_problem,
  "A MySQL user cannot see a mirror's triggers, which could repeat effects that arrive as changes.",
  "Grant it `TRIGGER`, or add `triggers=all`.")
FLEXI_CONDITION("truncate-not-sent", warning, per_event,
  "A table was emptied or is read again, and `flatten=yes` has no event for that.",
  "Remove the table's earlier rows from the consumers. Use `DELETE` instead of `TRUNCATE`.")
FLEXI_CONDITION("value-form-unknown", warning, per_problem,
  "A mirror stores times, durations or UUIDs as text in a SQLite column that is declared for numbers or bytes.",
  "Convert the values to the form that the application expects, with `--mask` or after the copy.")
FLEXI_CONDITION("value-rounded", warning, per_problem,
  "A destination has rounded a number or a time.",
  "Use a wider type. In PostgreSQL, `round=yes` accepts the rounding.")
FLEXI_CONDITION("values-respelled", note, per_problem,
  "`sync` has read a column with values such as `True`, `1,234,567` or `24/03/2022` as booleans, numbers or dates, or `NA` among numbers as NULL.",
  "To keep the text, add `--cast COLUMN=text`, or `detect=no` for all columns.")
FLEXI_CONDITION("view-may-change", warning, per_problem,
  "A column that PostgreSQL views read needs another kind of type, or a narrower one. The change is refused, because their stored definitions lack any casts to the former type.",
  "Drop the views, run the command again, and create them from your own SQL. If they had no such casts, add `--silence view-may-change` to have them recreated.")
FLEXI_CONDITION("view-not-refreshed", note, per_problem,
  "A materialized view of the mirror is not populated, or cannot be refreshed. It fails `verify --strict` and a cut-over.",
  "Run `REFRESH MATERIALIZED VIEW` as its owner.")
FLEXI_CONDITION("views-recreated", note, per_problem,
  "A column of a PostgreSQL table got another type, so the views on it were dropped and created again in the same transaction.",
  "Nothing. They have their former owners, options, rights and comments.")
FLEXI_CONDITION("xlsx-error-cells", note, per_problem,
  "Cells that show an error, such as `#N/A`, are read as NULL.",
  "Correct their formulas if you need the values.")
FLEXI_CONDITION("xlsx-footer-doubtful", warning, per_problem,
  "Scattered texts below a table were skipped as notes, but may be incomplete rows.",
  "To read all rows, set `skip`.")
FLEXI_CONDITION("xlsx-footer-skipped", note, per_problem,
  "Notes below the table of a sheet, or the totals row of an Excel table, were skipped.",
  "To read the notes as rows, set `skip`.")
FLEXI_CONDITION("xlsx-header-doubtful", warning, per_problem,
  "The row that was taken for the header of a sheet may be data or captions, or no header was found.",
  "Set `header=no` or `skip`.")
FLEXI_CONDITION("xlsx-header-guessed", note, per_problem,
  "Rows above the header of a sheet were skipped, two rows were combined into the header, or a column has no name.",
  "If the guess is wrong, set `skip` or `columns`.")
FLEXI_CONDITION("xlsx-not-calculated", warning, per_problem,
  "A formula has no stored value, or a 0 that may never have been calculated, so its cell is read as NULL.",
  "Recalculate the workbook in a spreadsheet program, and save it.")
FLEXI_CONDITION("xlsx-total-row", note, per_problem,
  "A row of a sheet begins with a word such as Total, so a sum over the table may count its values twice.",
  "Leave it out with `--where`, or a `where` step.")
FLEXI_CONDITION("xlsx-value-changed", note, per_problem,
  "A spreadsheet cannot hold a number or time exactly, so it is written as text, in UTC or with fewer digits.",
  "To keep all values as they are, write Parquet.")
