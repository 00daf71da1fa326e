# SPDX-License-Identifier: Apache-2.0
# Client generators read this file, and tests/clients checks the result. They mishandle a boolean `const`, an `enum` of mixed types,
# `format: date-time` in a header, and unnamed or overlapping objects in `oneOf`.
openapi: 3.1.0
info:
  title: FlexiConnect
  version: 0.6.0
  summary: One message, any transport, stored once.
  description: |
    **Envelope.** Every JSON response is `{"error": bool, "message": string, "data": any}`. `data` is omitted if there is none.
    `next` is the cursor of the next page, and is omitted on the last page. Replies and errors of custom actions may have further members.

    **Acknowledgements.** A 202 means that the message is durably queued (`ack: accepted`) or that its destination has it (`ack: stored`).
    Logs sent through the queue default to `accepted`, everything else to `stored`.

    **Idempotency.** A request with an `Idempotency-Key` is safe to repeat. The same key with the same payload is stored once, and
    repeats return `X-Flexi-Duplicate: true`. The same key with a different payload returns 409.

    **Message id and transport.** Every response reports them in `X-Flexi-Id` and `X-Flexi-Way`. An error reports the last transport
    tried, if any.

    **Tokens.** A login returns a JWT in `X-Flexi-Token`, so that the body stays as the contract defines it. Until it expires, `GET /me`,
    administration routes and `protected` actions accept it as `Authorization: Bearer …`. Repeated failed logins to one account from
    one address cause a growing lockout, during which a login gets the same 401 after the same delay.

    **Request bodies.** Contract calls accept JSON regardless of `Content-Type`. A byte order mark, gzip, deflate, UTF-16 and the
    charset in `Content-Type` are supported. The 1 MiB limit applies to the decompressed text.

    **Broker and services.** The broker serves `POST /`, `/handle` and `/log-gRPC`. The services serve `/authenticate`, `/log`, `/send`
    and `/actions/{action}`. The all-in-one process serves both at one address.

    **Access.** Reading and administration are same-origin by default, and need the administrator's token or the login token of a user
    in `authentication.administrators`. Every other call but a login, a webhook or a probe needs an API key or an administrator, unless
    its action says otherwise. If `production` is not set, a direct caller on loopback needs no key; a request with a proxy header
    (`Forwarded`, `Via`, `X-Real-IP`, `X-Forwarded-…`) or a foreign origin is not direct. With `production = false`, no caller needs a
    key, and a direct caller needs no token.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
    description: The server that serves this document
tags:
  - name: contract
    description: Contract calls, open to any origin
  - name: accounts
    description: Sessions and self-service, open to any origin
  - name: webhooks
    description: Webhooks from external systems
  - name: administration
    description: Reading and administration
  - name: process
    description: Routes that every process serves
security:
  - {}

paths:
  /:
    get:
      tags: [process]
      operationId: page
      summary: Get the test page
      responses:
        "200":
          description: The page
          content:
            text/html:
              schema: {type: string}
    post:
      tags: [contract]
      operationId: hit
      summary: Check that the broker responds
      description: |
        Does nothing. The body is optional; if present, it must be one JSON value. The response is always the same, and has no
        `X-Flexi-Id` or `X-Flexi-Way` because no message is sent. Where calls need a key, it takes any API key, and has an id.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
      requestBody:
        required: false
        content:
          application/json:
            schema: {}
            example: {}
      responses:
        "200":
          description: The broker is running
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
              example: {error: false, message: Hit the broker}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /handle:
    post:
      tags: [contract]
      operationId: handle
      summary: Send a message to the service that owns its action
      description: |
        The payload goes in the field named after the action. `via`, `ack` and `id` can be set in the body or in their headers. If set in both,
        the values must match.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/Via"
        - $ref: "#/components/parameters/Ack"
        - $ref: "#/components/parameters/DeliverAt"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/HandleRequest"}
            examples:
              log:
                summary: A log entry, through the queue
                value: {action: log, log: {name: event, data: Some kind of data}}
              log-direct:
                summary: A log entry, stored before the response
                value: {action: log, via: http, ack: stored, log: {name: event, data: Some kind of data}}
              auth:
                summary: A login
                value: {action: auth, auth: {email: admin@example.com, password: verysecret}}
              mail:
                summary: A mail
                value: {action: mail, mail: {from: me@example.com, to: you@example.com, subject: Test email, message: Hello world!}}
              mail_in_full:
                summary: A mail with all optional fields
                value:
                  action: mail
                  mail:
                    from: Me <me@example.com>
                    to: [you@example.com, "Ann <ann@example.com>"]
                    cc: cc@example.com
                    bcc: archive@example.com
                    reply_to: answers@example.com
                    subject: Test email
                    message: Hello world!
                    template: mail
                    data: {name: Ann}
                    attachments: [{name: hello.txt, content_type: text/plain, content: SGVsbG8h}]
      responses:
        "202":
          description: Completed or durably queued, depending on `ack`
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
            X-Flexi-Way: {$ref: "#/components/headers/Way"}
            X-Flexi-Duplicate: {$ref: "#/components/headers/Duplicate"}
            X-Flexi-Ignored: {$ref: "#/components/headers/Ignored"}
            X-Flexi-Remarks: {$ref: "#/components/headers/Remarks"}
            X-Flexi-Token: {$ref: "#/components/headers/Token"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Reply"}
              examples:
                log: {summary: Through the queue, value: {error: false, message: logger via RabbitMQ}}
                log-direct: {summary: Directly, value: {error: false, message: logged}}
                mail: {summary: Mail, value: {error: false, message: Message sent to you@example.com}}
                mail-queued: {summary: "Mail with ack accepted: its receipt shows the outcome", value: {error: false, message: queued for you@example.com}}
                mail-refused:
                  summary: Mail with a refused recipient
                  value:
                    error: false
                    message: Message sent to ann@example.com, bob@example.com
                    data: {refused: [{address: bob@example.com, answer: 550 5.1.1 no such user here, waiting: false}]}
                auth:
                  summary: Valid credentials
                  value:
                    error: false
                    message: Authenticated
                    data: {id: 1, email: admin@example.com, first_name: Admin, last_name: User, active: 1, created_at: "2026-11-24T09:30:00.000000Z", updated_at: "2026-11-24T09:30:00.000000Z"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /log-gRPC:
    post:
      tags: [contract]
      operationId: logByGrpc
      summary: Store a log entry over gRPC
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              anyOf:
                - $ref: "#/components/schemas/LogEntry"
                - $ref: "#/components/schemas/HandleRequest"
            examples:
              entry: {value: {name: event, data: Some kind of data}}
              action: {value: {action: log, log: {name: event, data: Some kind of data}}}
      responses:
        "202": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /authenticate:
    post:
      tags: [contract]
      operationId: authenticate
      summary: Verify credentials
      description: >-
        An unknown, inactive or locked-out user and a wrong or empty password all get the same response after the same delay.
        A password over 72 bytes returns 400 for any user.
      parameters:
        - $ref: "#/components/parameters/Client"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Credentials"}
            example: {email: admin@example.com, password: verysecret}
      responses:
        "202":
          description: The credentials are valid
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
            X-Flexi-Token: {$ref: "#/components/headers/Token"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /log:
    post:
      tags: [contract]
      operationId: log
      summary: Store a log entry
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/MessageId"
        - $ref: "#/components/parameters/AcceptedAt"
        - $ref: "#/components/parameters/Hops"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LogEntry"}
            example: {name: event, data: Some kind of data}
      responses:
        "202": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /send:
    post:
      tags: [contract]
      operationId: send
      summary: Render and send a mail
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/MessageId"
        - $ref: "#/components/parameters/AcceptedAt"
        - $ref: "#/components/parameters/Hops"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Mail"}
            example: {from: me@example.com, to: you@example.com, subject: Test email, message: Hello world!}
      responses:
        "202": {$ref: "#/components/responses/Done"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /actions/{action}:
    post:
      tags: [administration]
      operationId: act
      summary: Call any action of a service, with the payload as the body
      description: Used between FlexiConnect processes. `log`, `mail` and `auth` take the same payloads as their dedicated routes.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - name: action
          in: path
          required: true
          schema: {type: string}
          example: logs.list
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/MessageId"
        - $ref: "#/components/parameters/AcceptedAt"
        - $ref: "#/components/parameters/Hops"
        - $ref: "#/components/parameters/TimeoutMs"
        - $ref: "#/components/parameters/Traceparent"
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
            example: {limit: 5}
      responses:
        "200":
          description: Done
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Envelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /hooks/{action}:
    get:
      tags: [webhooks]
      operationId: hookQuery
      summary: Receive a query as a message of an action that has `hook_get`
      description: |
        The query's fields, except credentials, become a JSON object of strings. The response is sent once the message is queued, and is not cacheable. HEAD stores nothing.
      parameters:
        - name: action
          in: path
          required: true
          schema: {type: string}
          example: readings
        - $ref: "#/components/parameters/MessageKey"
      responses:
        "200":
          description: Queued. The body is empty
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
          content:
            text/plain:
              schema: {type: string}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "405":
          description: The action does not have `hook_get`
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Envelope"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}
    post:
      tags: [webhooks]
      operationId: hook
      summary: Receive a webhook as a message of an action that has `hook`
      description: |
        Accepts any body and content type. The signature is verified first, over the raw body, with the scheme in the action's `hook`: GitHub, Stripe, Slack, Standard Webhooks
        or a plain HMAC. The response is sent once the message is queued, and a redelivery is stored only once. Actions without `hook` have no such path.
      parameters:
        - name: action
          in: path
          required: true
          schema: {type: string}
          example: orders
        - $ref: "#/components/parameters/MessageKey"
      requestBody:
        required: true
        content:
          application/json:
            schema: {}
            example: {id: evt_1, type: order.created}
          "*/*":
            schema: {type: string, format: binary}
      responses:
        "200":
          description: Queued. The body is empty, except in response to Slack's `challenge`
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
          content:
            text/plain:
              schema: {type: string}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /logs:
    get:
      tags: [administration]
      operationId: listLogs
      summary: List log entries, newest first
      description: |
        If a substring search would take too long on MongoDB, it falls back to whole words, and `message` says so.
        Times are RFC 3339 or a short form: `2026-11-24 09:30`, `1h` (ago), `today`, `yesterday`. A time without a zone is UTC, and `message` says so.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: The exact name, schema: {type: string}, example: event}
        - {name: q, in: query, description: "Space-separated terms that all occur in the name or text, also within words, ignoring case and accents", schema: {type: string}, example: kind data}
        - {name: since, in: query, description: At or after this time, schema: {type: string, format: date-time}, example: "2026-01-01T00:00:00Z"}
        - {name: until, in: query, description: Before this time, schema: {type: string, format: date-time}, example: "2100-01-01T00:00:00Z"}
        - {name: trace, in: query, description: The trace id (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
        - $ref: "#/components/parameters/Severity"
        - $ref: "#/components/parameters/Field"
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/LogRecord"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /logs/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
    get:
      tags: [administration]
      operationId: getLog
      summary: Get a log entry
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The entry, with its duplicate count
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/LogRecord"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /logs/count:
    get:
      tags: [administration]
      operationId: countLogs
      summary: Count log entries
      description: An exact count, with the same filters as `GET /logs`. Terms that match many entries are slow to count; a timeout returns 504.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: The exact name, schema: {type: string}, example: event}
        - {name: q, in: query, description: "Space-separated terms that all occur in the name or text, also within words, ignoring case and accents", schema: {type: string}, example: kind data}
        - {name: since, in: query, description: At or after this time, schema: {type: string, format: date-time}, example: "2026-01-01T00:00:00Z"}
        - {name: until, in: query, description: Before this time, schema: {type: string, format: date-time}, example: "2100-01-01T00:00:00Z"}
        - {name: trace, in: query, description: The trace id (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
        - $ref: "#/components/parameters/Severity"
        - $ref: "#/components/parameters/Field"
      responses:
        "200":
          description: The count
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: object
                    required: [count]
                    properties: {count: {type: integer, minimum: 0}}
                    additionalProperties: false
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /logs/tail:
    get:
      tags: [administration]
      operationId: tailLogs
      summary: Stream new log entries as they are stored
      description: |
        Server-sent events, with one JSON entry in each `data:`. A slow reader gets `{"dropped": n}` instead of the entries it missed.
        A broker follows all replicas of the logger. If one leaves, joins or cannot be followed, `{"dropped": null, "because": "…"}` reports
        that some entries may be available only from `GET /logs`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: The exact name, schema: {type: string}, example: event}
        - {name: q, in: query, description: As in `GET /logs`, schema: {type: string}, example: kind}
        - {name: trace, in: query, description: The trace id (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
        - $ref: "#/components/parameters/Severity"
        - $ref: "#/components/parameters/Field"
      responses:
        "200":
          description: Events until either side closes the connection
          content:
            text/event-stream:
              schema: {type: string}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /mails:
    parameters:
      - {name: to, in: query, description: "A recipient of the envelope: a complete address, or a part of one", schema: {type: string}, example: you@example.com}
      - {name: from, in: query, description: "The sender, likewise", schema: {type: string}}
      - {name: subject, in: query, description: "A part of the subject, in any case", schema: {type: string}}
      - {name: text, in: query, description: "A part of the subject or the text, in any case. To list by it, a key needs the action mails.search", schema: {type: string}}
    get:
      tags: [administration]
      operationId: listMails
      summary: List mails without their content, newest first
      description: Lists the caught mails. With SMTP delivery, lists the mails that were sent, attempted or are being sent, with their `state` and the server's reply.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
        - {name: wait, in: query, description: "How long to wait for a mail that matches, at most 1m; after that, the list is empty", schema: {type: string}, example: 10ms}
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/MailSummary"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: clearMails
      summary: Delete all caught mails, or those that match
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: How many were deleted
          content:
            application/json:
              schema: {type: object, required: [error, message, data], properties: {data: {type: object, required: [deleted], properties: {deleted: {type: integer}}}}}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /mails/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
    get:
      tags: [administration]
      operationId: getMail
      summary: Get a mail with its HTML part, plain-text part and source
      description: With SMTP delivery no copy is kept, so the response has only the fields of `GET /mails` and how the mail arrived.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: brief, in: query, description: Omit the parts and the source, schema: {type: boolean}, example: "true"}
      responses:
        "200":
          description: The mail
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {anyOf: [{$ref: "#/components/schemas/MailInFull"}, {$ref: "#/components/schemas/MailSummary"}]}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: deleteMail
      summary: Delete a mail
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/messages:
    get:
      tags: [administration]
      operationId: mailHogListV1
      summary: "MailHog's API: list the newest 1,000 caught mails"
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The mails
          content:
            application/json:
              schema: {type: array, items: {$ref: "#/components/schemas/MailHogMessage"}}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: mailHogClear
      summary: "MailHog's API: delete all caught mails"
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200": {description: Deleted; the body is empty}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/messages/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
    get:
      tags: [administration]
      operationId: mailHogGet
      summary: "MailHog's API: get a caught mail"
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The mail
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MailHogMessage"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: mailHogDelete
      summary: "MailHog's API: delete a caught mail"
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200": {description: Deleted; the body is empty}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v2/messages:
    get:
      tags: [administration]
      operationId: mailHogList
      summary: "MailHog's API: list caught mails, newest first"
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: start, in: query, description: Mails to skip, schema: {type: integer, default: 0}}
        - {name: limit, in: query, description: At most 250 are returned, schema: {type: integer, default: 50}}
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MailHogPage"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v2/search:
    get:
      tags: [administration]
      operationId: mailHogSearch
      summary: "MailHog's API: search caught mails"
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: kind, in: query, required: true, schema: {type: string, enum: [from, to, containing]}, example: to}
        - {name: query, in: query, required: true, schema: {type: string, minLength: 1}, example: you@example.com}
        - {name: start, in: query, description: Mails to skip, schema: {type: integer, default: 0}}
        - {name: limit, in: query, description: At most 250 are returned, schema: {type: integer, default: 50}}
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MailHogPage"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /mails/{id}/release:
    parameters:
      - $ref: "#/components/parameters/Id"
    post:
      tags: [administration]
      operationId: releaseMail
      summary: Send a caught mail to a real SMTP server
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                to: {type: string, description: Overrides the mail's recipient}
            example: {to: you@example.com}
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /me:
    get:
      tags: [contract]
      operationId: me
      summary: Get the logged-in user
      description: Returns the user's current record. The token of a disabled or deleted user is rejected. Open to any origin, because it requires a token. With an API key, `data` is its `Key` instead.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The token's user
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string, minLength: 1}
                  data: {$ref: "#/components/schemas/Me"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}
    put:
      tags: [accounts]
      operationId: updateMe
      summary: Change the logged-in user's name
      description: |
        The action `me.update`. Omitted fields are unchanged. It is 403 while self-service is off.
      security: [{loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NameChanges"}
            example: {first_name: Ada}
      responses:
        "200":
          description: The updated user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}
    delete:
      tags: [accounts]
      operationId: deleteMe
      summary: Delete the logged-in user
      description: |
        The action `me.delete`. It needs `authentication.delete_own_account`, and a fresh login.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The user is deleted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/password:
    post:
      tags: [contract]
      operationId: changePassword
      summary: Change the logged-in user's password
      description: Revokes the user's earlier tokens, and returns a new one. A caller with a session also gets a new session, in `data`. A wrong `current_password` is 403.
      security: [{loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ChangePasswordRequest"}
            example: {current_password: the analytical engine, password: the difference engine}
      responses:
        "200":
          description: The password is changed
          headers:
            X-Flexi-Token: {$ref: "#/components/headers/Token"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PasswordChangedEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/email:
    post:
      tags: [accounts]
      operationId: changeEmail
      summary: Ask for a link that confirms a new address
      description: |
        The action `me.change_email`. The response is the same if the address is taken, but no mail is sent. A wrong `current_password` is 403.
        A user with a second factor needs a fresh login, and otherwise gets 403 with the `code` `fresh_login_required`.
      security: [{loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ChangeEmailRequest"}
            example: {email: ada@example.org, current_password: the analytical engine}
      responses:
        "200":
          description: The request is accepted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/logout:
    post:
      tags: [accounts]
      operationId: endOwnSession
      summary: End the access token's session
      description: |
        The action `me.logout`. A token of `/authenticate` has no session, and is 400.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The session has ended
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/logout-all:
    post:
      tags: [accounts]
      operationId: logOutEverywhere
      summary: End all sessions, tokens and links of the user
      description: |
        The action `me.logout_all`.
      security: [{loginToken: []}]
      responses:
        "200":
          description: They have ended
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/credentials:
    get:
      tags: [accounts]
      operationId: getCredentials
      summary: Get the ways in which the user logs in
      description: |
        The action `me.get_credentials`.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The credentials, without secrets
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LoginMethodsEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/totp:
    post:
      tags: [accounts]
      operationId: startTotp
      summary: Get a secret for an authenticator app
      description: |
        The action `me.start_totp`. It needs `authentication.totp`, and a fresh login. Nothing changes until the secret is confirmed.
      security: [{loginToken: []}]
      responses:
        "200":
          description: A secret, valid for ten minutes
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TotpOfferEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}
    delete:
      tags: [accounts]
      operationId: removeTotp
      summary: Remove the user's second factor
      description: |
        The action `me.remove_totp`. It needs a fresh login, and is 403 if a role requires the factor.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The user has no second factor
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/totp/confirm:
    post:
      tags: [accounts]
      operationId: confirmTotp
      summary: Add or replace the user's second factor
      description: |
        The action `me.confirm_totp`. It needs a fresh login, and ends all of the user's sessions.
      security: [{loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ConfirmTotpRequest"}
            example: {totp_secret: GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ, otp: "287082"}
      responses:
        "200":
          description: A new session, and the recovery codes
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SessionEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/identities:
    post:
      tags: [accounts]
      operationId: linkIdentity
      summary: Link an identity at a provider to the user
      description: |
        The action `me.link_identity`, after `account.start_provider`. It needs a fresh login.
      security: [{loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProviderResponse"}
            example: {login_token: login_0000000000000000000000000000000000000000000000000000000000000000, url: "https://shop.example.com/login?code=a&state=b"}
      responses:
        "200":
          description: The identity is linked
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/AccountRefused"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /me/identities/{name}:
    parameters:
      - {name: name, in: path, required: true, description: The provider's name, schema: {type: string}, example: google}
    delete:
      tags: [accounts]
      operationId: unlinkIdentity
      summary: Unlink the user's identity at a provider
      description: |
        The action `me.unlink_identity`. It needs a fresh login.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The user has no identity there
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/AccountRefused"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/providers:
    get:
      tags: [accounts]
      operationId: listProviders
      summary: List the OpenID Connect providers
      description: |
        The action `account.providers`.
      responses:
        "200":
          description: The providers
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProvidersEnvelope"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/start-provider:
    post:
      tags: [accounts]
      operationId: startProvider
      summary: Start a login at a provider
      description: |
        The action `account.start_provider`. It has the access rule of `auth`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StartProviderRequest"}
            example: {provider: google}
      responses:
        "200":
          description: Where the browser must go, and what it must keep
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProviderStartEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/provider-login:
    post:
      tags: [accounts]
      operationId: providerLogin
      summary: Finish a login at a provider, and start a session
      description: |
        The action `account.provider_login`. It has the access rule of `auth`, and may sign the user up.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProviderLoginRequest"}
            example: {login_token: login_0000000000000000000000000000000000000000000000000000000000000000, url: "https://shop.example.com/login?code=a&state=b"}
      responses:
        "200":
          description: The tokens of a new session
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SessionEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/AccountRefused"}
        "403": {$ref: "#/components/responses/AccountRefused"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/AccountRefused"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/login:
    post:
      tags: [accounts]
      operationId: startSession
      summary: Log in and start a session
      description: |
        The action `account.login`. It has the lockout and the access rule of `auth`. If the user needs a second factor, the body of the 401 is an `AccountError`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LoginRequest"}
            example: {email: admin@example.com, password: verysecret}
      responses:
        "200":
          description: The tokens of a new session
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SessionEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/refresh:
    post:
      tags: [accounts]
      operationId: refreshSession
      summary: Exchange a refresh token for new tokens
      description: |
        The action `account.refresh`. The old refresh token returns the same new one until that has been used.
        It then works for another `authentication.refresh_reuse_interval`; later use ends the session.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RefreshTokenRequest"}
            example: {refresh_token: refresh_000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000}
      responses:
        "200":
          description: The new tokens
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SessionEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/logout:
    post:
      tags: [accounts]
      operationId: endSession
      summary: End a refresh token's session
      description: |
        The action `account.logout`. It also succeeds if the session has already ended.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RefreshTokenRequest"}
            example: {refresh_token: refresh_000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000}
      responses:
        "200":
          description: The session has ended
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/sign-up:
    post:
      tags: [accounts]
      operationId: signUp
      summary: Ask for a link that creates an account
      description: |
        The action `account.sign_up`. The response is the same if the address has an account. It is 403 unless `authentication.sign_up` is set.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SignUpRequest"}
            example: {email: ada@example.com, first_name: Ada}
      responses:
        "200":
          description: The request is accepted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/confirm:
    post:
      tags: [accounts]
      operationId: confirmSignUp
      summary: Create the account of a sign-up's link
      description: |
        The action `account.confirm`. A link that has expired or was used is 401. After a 400 for its password, the link still works.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ConfirmRequest"}
            example: {token: link_0000000000000000000000000000000000000000000000000000000000000000, password: the analytical engine}
      responses:
        "200":
          description: The new user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/forgot-password:
    post:
      tags: [accounts]
      operationId: forgotPassword
      summary: Ask for a link that resets a password
      description: |
        The action `account.forgot_password`. The response is the same if the address has no account. It is 403 while self-service is off.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/EmailRequest"}
            example: {email: ada@example.com}
      responses:
        "200":
          description: The request is accepted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/reset-password:
    post:
      tags: [accounts]
      operationId: resetForgottenPassword
      summary: Set a new password with a link
      description: |
        The action `account.reset_password`. It ends the user's sessions, tokens, links and lockout. A link that has expired or was used is 401.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ResetRequest"}
            example: {token: link_0000000000000000000000000000000000000000000000000000000000000000, password: the difference engine}
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/confirm-email:
    post:
      tags: [accounts]
      operationId: confirmEmail
      summary: Change an address with a link
      description: |
        The action `account.confirm_email`. A link that has expired or was used, or whose address is now taken, is 401.
        A wrong `current_password` is 403, and the link still works.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ConfirmEmailRequest"}
            example: {token: link_0000000000000000000000000000000000000000000000000000000000000000, current_password: the analytical engine}
      responses:
        "200":
          description: The address is changed
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/check-link:
    post:
      tags: [accounts]
      operationId: checkLink
      summary: Check a link without using it
      description: |
        The action `account.check_link`. A link that has ended is 401.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CheckLinkRequest"}
            example: {token: link_0000000000000000000000000000000000000000000000000000000000000000}
      responses:
        "200":
          description: The link works
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MailedLinkEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /account/app:
    get:
      tags: [accounts]
      operationId: getApp
      summary: Get the application's name and address, for a link's page
      description: |
        The action `account.app`. What is not configured is empty.
      responses:
        "200":
          description: The application
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AppEnvelope"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /.well-known/jwks.json:
    get:
      tags: [accounts]
      operationId: getSigningKeys
      summary: Get the public key that verifies tokens
      description: |
        The `data` of the action `account.jwks`, without an envelope. It has no key if tokens are signed with a secret.
      responses:
        "200":
          description: A JWK Set (RFC 7517)
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningKeys"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /.well-known/openid-configuration:
    get:
      tags: [accounts]
      operationId: getDiscoveryDocument
      summary: Get the issuer of tokens, and the address of its key
      description: |
        The `data` of the action `account.discovery`, without an envelope. It is 404 unless `authentication.token_issuer` is a URL and tokens are signed with a private key.
      responses:
        "200":
          description: The members of OpenID Connect Discovery that verify a token
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DiscoveryDocument"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /keys:
    get:
      tags: [administration]
      operationId: listKeys
      summary: List API keys by name
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: All keys, without their secrets
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/Key"}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      tags: [administration]
      operationId: createKey
      summary: Create an API key
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateKeyRequest"}
            example: {name: shop, actions: [mail, log]}
      responses:
        "200":
          description: The key, with its secret
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Key"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /keys/{name}:
    parameters:
      - {name: name, in: path, required: true, schema: {type: string}, example: shop}
    put:
      tags: [administration]
      operationId: updateKey
      summary: Replace the actions of an API key
      description: Its secret stays valid. Every process applies the change within 5 seconds.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateKeyRequest"}
            example: {actions: [mail, log, orders]}
      responses:
        "200":
          description: The key, without its secret
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Key"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: revokeKey
      summary: Revoke an API key
      description: Every process refuses it within 5 seconds.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: It is revoked
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: object, required: [name], properties: {name: {type: string}}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users:
    get:
      tags: [administration]
      operationId: listUsers
      summary: List or search users
      description: Without parameters, it returns all users by last name. With any of them, it returns one page, by id.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: search, in: query, description: "Text that the address or the full name contains, in any case", schema: {type: string, maxLength: 255}, example: admin}
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: The users
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/User"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      tags: [administration]
      operationId: createUser
      summary: Create a user
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateUserRequest"}
            example: {email: ada@example.com, first_name: Ada, last_name: Lovelace, password: the analytical engine}
      responses:
        "200":
          description: The user as stored
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/details:
    get:
      tags: [administration]
      operationId: listUserDetails
      summary: List or search users, with their roles
      description: |
        The action `users.details`. It returns one page, by id.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: search, in: query, description: "Text that the address or the full name contains, in any case", schema: {type: string, maxLength: 255}, example: admin}
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: The users
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserDetailsEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/invite:
    post:
      tags: [accounts]
      operationId: inviteUser
      summary: Create a user, and mail a link that sets the password
      description: |
        The action `users.invite`. Until the user has set a password, it replaces the link. It is 403 while self-service is off.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SignUpRequest"}
            example: {email: ada@example.com, first_name: Ada}
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /users/{id}/totp:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    delete:
      tags: [administration]
      operationId: resetTotp
      summary: Remove a user's second factor, and end their sessions
      description: |
        The action `users.reset_totp`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/{id}/password:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    post:
      tags: [administration]
      operationId: resetPassword
      summary: Set a user's password
      description: Revokes the user's earlier tokens.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [password]
              properties:
                password: {$ref: "#/components/schemas/NewPassword"}
              additionalProperties: false
            example: {password: the difference engine}
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/{id}/grant:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    post:
      tags: [administration]
      operationId: grantAddress
      summary: Let an address that its user chose make an administrator
      description: |
        The action `users.grant`. The address must also be in `authentication.administrators`. It is 409 if the user does not have `email`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/EmailRequest"}
            example: {email: admin@example.com}
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/{id}/roles:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    get:
      tags: [administration]
      operationId: getRoles
      summary: Get a user's roles
      description: |
        The action `users.get_roles`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The roles
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RolesEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      tags: [administration]
      operationId: setRoles
      summary: Replace a user's roles
      description: |
        The action `users.set_roles`. An empty list removes all roles.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Roles"}
            example: {roles: [staff]}
      responses:
        "200":
          description: The new roles
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RolesEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /users/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    get:
      tags: [administration]
      operationId: getUser
      summary: Get a user
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      tags: [administration]
      operationId: updateUser
      summary: Update a user
      description: Omitted fields are unchanged. A user object can be sent back whole, as it was read. The password has its own route.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UserChanges"}
            example: {last_name: User, active: 1}
      responses:
        "200":
          description: The updated user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: deleteUser
      summary: Delete a user
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The deleted user
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dlq:
    get:
      tags: [administration]
      operationId: listDeadLetters
      summary: List dead letters, newest first
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/LettersOf"
        - $ref: "#/components/parameters/DeadReason"
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string, description: "`ok`, or what may be missing because RabbitMQ or the spool is unavailable"}
                  data: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/DeadLetter"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

    delete:
      tags: [administration]
      operationId: discardAllDeadLetters
      summary: Discard all dead letters permanently
      description: Works in batches, like `POST /dlq/replay`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/All"
        - $ref: "#/components/parameters/LettersOf"
        - $ref: "#/components/parameters/DeadReason"
        - $ref: "#/components/parameters/DeadBefore"
      responses:
        "200": {$ref: "#/components/responses/Swept"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dlq/groups:
    get:
      tags: [administration]
      operationId: listDeadLetterGroups
      summary: Count the dead letters by destination and reason, largest group first
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/LettersOf"
      responses:
        "200":
          description: At most 200 groups. `message` is `ok` if all dead letters were counted
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/DeadLetterGroup"}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dlq/replay:
    post:
      tags: [administration]
      operationId: replayAllDeadLetters
      summary: Replay all dead letters to their queues
      description: |
        Replays as many as possible within `X-Flexi-Timeout-Ms`. If the response has `more: true`, call again with its `before`, which skips replayed messages
        that failed again. A dead letter whose body exceeds the size limit cannot be replayed, and is kept.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/All"
        - $ref: "#/components/parameters/LettersOf"
        - $ref: "#/components/parameters/DeadReason"
        - $ref: "#/components/parameters/DeadBefore"
      responses:
        "200": {$ref: "#/components/responses/Swept"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dlq/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
      - {name: action, in: query, description: "Required if dead letters of several actions have this id", schema: {type: string}, example: log}
    get:
      tags: [administration]
      operationId: getDeadLetter
      summary: Get a dead letter
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The message, why it failed and the number of attempts
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/DeadLetter"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      tags: [administration]
      operationId: discardDeadLetter
      summary: Discard a dead letter permanently
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /dlq/{id}/replay:
    parameters:
      - $ref: "#/components/parameters/Id"
      - {name: action, in: query, description: "Required if dead letters of several actions have this id", schema: {type: string}, example: log}
    post:
      tags: [administration]
      operationId: replayDeadLetter
      summary: Replay a dead letter to its queue
      description: |
        Replays the original payload, or the one in the body. A new payload is validated like a request: if it is invalid, the response is a 400 that names the field,
        and the dead letter is kept. The id is unchanged and then belongs to the new payload: resending the new payload with its key is a duplicate
        (`X-Flexi-Duplicate`), and resending the old one returns 409, because it was never stored. In the ledger, the message moves from dead-lettered to in flight.
        For a request that arrived through RabbitMQ's `flexi.requests`, the payload is the whole request, as `GET /dlq/{id}` shows it, without an `id`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                payload: {description: An object or array that replaces the dead letter's payload}
              additionalProperties: false
            example: {payload: {name: order, data: "17"}}
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /system/alerts:
    get:
      tags: [administration]
      operationId: listAlerts
      summary: List recent alerts
      description: Problems raised and resolved since the process started, oldest first; at most 500.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: after, in: query, description: "Only alerts after this number", schema: {type: integer, minimum: 0}, example: 0}
      responses:
        "200":
          description: The alerts
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: array
                    items:
                      type: object
                      required: [number, host, cause, text, over, since, at]
                      properties:
                        number: {type: integer}
                        host: {type: string}
                        cause: {type: string, description: The same in the alerts that raise and resolve a problem}
                        text: {type: string}
                        over: {type: boolean}
                        since: {type: string, format: date-time}
                        at: {type: string, format: date-time}
                      additionalProperties: false
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /system/alerts/try:
    post:
      tags: [administration]
      operationId: tryAlerts
      summary: Send a test alert to every recipient
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The result for each recipient
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: array
                    items:
                      type: object
                      required: [to, taken]
                      properties:
                        to: {type: string}
                        taken: {type: boolean}
                        because: {type: string}
                      additionalProperties: false
                additionalProperties: false
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /system/reload:
    post:
      tags: [administration]
      operationId: reload
      summary: Reload the actions from the settings
      description: |
        Rereads the settings from the same file, variables and flags as at start-up. Added, changed and removed actions, with their sources and destinations, apply
        from the next message; messages in flight finish with the old settings. Invalid settings change nothing. All other changes require a restart.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The changes
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: object
                    required: [added, changed, removed, needs_restart]
                    properties:
                      added: {type: array, items: {type: string}, description: Actions}
                      changed: {type: array, items: {type: string}, description: Actions}
                      removed: {type: array, items: {type: string}, description: Actions}
                      needs_restart: {type: array, items: {type: string}, description: Settings that take effect after a restart}
                      notes: {type: array, minItems: 1, items: {type: string}, description: "Parked backlogs, backlogs that follow a changed address, and waiting sources"}
                    additionalProperties: false
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "409": {$ref: "#/components/responses/Conflict"}

  /backlogs:
    get:
      tags: [administration]
      operationId: listBacklogs
      summary: List the backlog of each destination, including parked ones
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The same rows as in `GET /system`
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Destinations"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /backlogs/reassign:
    post:
      tags: [administration]
      operationId: reassignBacklog
      summary: Append a parked backlog, with its delayed messages and dead letters, to a configured destination
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label, to]
              properties:
                label: {type: string, description: The parked backlog}
                to: {type: string, description: The label of a configured destination of any action}
              additionalProperties: false
            example: {label: orders@erp, to: orders@billing}
      responses:
        "200": {$ref: "#/components/responses/BacklogMoved"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /backlogs/discard:
    post:
      tags: [administration]
      operationId: discardBacklog
      summary: Delete the pending and delayed messages of a parked backlog
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string, description: The parked backlog}
              additionalProperties: false
            example: {label: orders@erp}
      responses:
        "200": {$ref: "#/components/responses/BacklogMoved"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /sources:
    get:
      tags: [administration]
      operationId: listSources
      summary: List the sources and their states
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The same rows as in `GET /system`
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Sources"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /sources/resume:
    post:
      tags: [administration]
      operationId: resumeSource
      summary: Start a waiting source; exactly one of `from` and `fresh` is required
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string, description: The waiting source}
                from: {type: string, description: The label of the former source whose position it takes over}
                fresh: {type: boolean, description: Start as a new source}
              additionalProperties: false
            example: {label: orders@shop, fresh: true}
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /sources/reset:
    post:
      tags: [administration]
      operationId: resetSource
      summary: Forget a source's position, so that it is read again from its start
      description: |
        Only for a source whose position FlexiConnect stores. A consumer group's position is reset with its server's tools.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string}
                new_ids: {type: boolean, default: false, description: "Give the messages new ids, so that no destination skips them"}
                tables: {type: array, minItems: 1, items: {type: string}, description: "Of a change source: take a new snapshot of only these tables"}
              additionalProperties: false
            example: {label: orders@shop}
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows:
    get:
      tags: [administration]
      operationId: listFlows
      summary: List each action with its sources and destinations
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The actions that have destinations, by name
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/Flow"}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/refused:
    get:
      tags: [administration]
      operationId: listRefusedRequests
      summary: Count the hook requests that this process has refused and kept
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: A row for each action that has some
          content:
            application/json:
              schema:
                allOf:
                  - $ref: "#/components/schemas/Envelope"
                  - properties:
                      data:
                        type: array
                        items:
                          type: object
                          required: [action, kept, first_at, last_at]
                          properties:
                            action: {type: string}
                            kept: {type: integer}
                            first_at: {type: string, format: date-time}
                            last_at: {type: string, format: date-time}
                            last_sender: {type: string}
                            last_reason: {type: string}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/accept:
    post:
      tags: [administration]
      operationId: acceptRefusedRequests
      summary: Check a hook's refused requests again, and accept those whose signatures match now
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              properties:
                action: {type: string}
                cursor: {type: string, description: From the previous response}
              additionalProperties: false
            example: {action: orders}
      responses:
        "200":
          description: The counts for up to 50 requests
          content:
            application/json:
              schema:
                allOf:
                  - $ref: "#/components/schemas/Envelope"
                  - properties:
                      data:
                        type: object
                        required: [accepted, refused]
                        properties:
                          accepted: {type: integer}
                          refused: {type: integer}
                          last_reason: {type: string}
                          cursor: {type: string, description: Present if there are more}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/history:
    get:
      tags: [administration]
      operationId: getFlowHistory
      summary: Get the counts of each recent minute
      description: |
        Kept in memory since the start of the process.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: action, in: query, description: Only this action, schema: {type: string}}
      responses:
        "200":
          description: Oldest first
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/FlowMinute"}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/messages:
    get:
      tags: [administration]
      operationId: searchMessages
      summary: Search waiting and retained messages, newest first
      description: |
        A search ends after a limited time, so a page may be short or empty and still have a `next`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: action, in: query, description: "Only this action", schema: {type: string}}
        - {name: destination, in: query, description: "The label of one destination; `state` then refers to it", schema: {type: string}}
        - {name: q, in: query, description: "Words that all occur in the payload, key or headers; the case of ASCII letters is ignored", schema: {type: string}}
        - {name: key, in: query, description: "The exact message key", schema: {type: string}}
        - {name: id, in: query, description: "The exact message id", schema: {type: string}}
        - {name: field, in: query, description: "`PATH=VALUE`: a field of a JSON payload, such as `customer.id=17`. `!=`, `<`, `<=`, `>` and `>=` compare. Several conditions are separated by line feeds", schema: {type: string}}
        - {name: since, in: query, description: "Accepted at or after this time: RFC 3339, a date, `2h` (ago), `today` or `yesterday`", schema: {type: string}}
        - {name: until, in: query, description: "Accepted before this time", schema: {type: string}}
        - {name: state, in: query, description: In this state at any destination, schema: {$ref: "#/components/schemas/MessageState"}}
        - {name: after, in: query, description: "`tail` of an earlier response: returns the messages accepted since, oldest first", schema: {type: string}}
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Cursor"
      responses:
        "200":
          description: One page
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: object
                    required: [messages, tail]
                    properties:
                      messages: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/FlowMessage"}}
                      tail: {type: string}
                    additionalProperties: false
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "409": {$ref: "#/components/responses/Conflict"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /flows/messages/{id}:
    get:
      tags: [administration]
      operationId: getMessage
      summary: Get one message, with a timeline for each destination
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - {name: action, in: query, description: Required if several actions have this id, schema: {type: string}}
      responses:
        "200":
          description: The message. After retention has deleted it, only its id, action and destinations remain
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/FlowMessage"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/pause:
    post:
      tags: [administration]
      operationId: pauseFlow
      summary: "Pause a source, a destination, or all destinations of an action; kept across restarts"
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string, description: A label or an action}
              additionalProperties: false
            example: {label: orders@erp}
      responses:
        "200": {$ref: "#/components/responses/FlowControlled"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/resume:
    post:
      tags: [administration]
      operationId: resumeFlow
      summary: "Resume a paused source, destination or action"
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string, description: A label or an action}
              additionalProperties: false
            example: {label: orders@erp}
      responses:
        "200": {$ref: "#/components/responses/FlowControlled"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/retry:
    post:
      tags: [administration]
      operationId: retryFlow
      summary: "Retry a destination's waiting messages now, even during a `Retry-After`"
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [label]
              properties:
                label: {type: string, description: A label or an action}
              additionalProperties: false
            example: {label: orders@erp}
      responses:
        "200": {$ref: "#/components/responses/FlowControlled"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/try:
    post:
      tags: [administration]
      operationId: tryFlow
      summary: Show what an action's steps and destinations make of a message
      description: Nothing is delivered, and no service is called. Without `payload` and `id`, it only checks the steps.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              properties:
                action: {type: string}
                steps: {type: array, items: {type: string}, description: Instead of the configured ones}
                payload: {type: string}
                key: {type: string}
                id: {type: string, description: "A retained message, instead of `payload`"}
                answer: {type: string, description: "The JSON that every `call` is answered with"}
                table: {type: string, description: "Of a sync job: the table of the row. Required if its settings name several"}
              additionalProperties: false
            example: {action: orders, steps: ["select $.id"], payload: '{"id":17}'}
      responses:
        "200":
          description: The preview, also if a step is wrong
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/FlowPreview"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /flows/replay:
    post:
      tags: [administration]
      operationId: replayMessages
      summary: Count retained messages, or send them again to one destination of their action
      description: |
        Without `confirm` it only counts. While the response has a `next`, call again with it as `cursor`. To replay exactly what was counted,
        begin with the count's `start` as `cursor`. Messages that are still waiting for this destination are skipped.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [to]
              properties:
                to: {type: string, description: The label of the destination}
                action: {type: string}
                destination: {type: string}
                q: {type: string}
                key: {type: string}
                id: {type: string}
                field: {type: string}
                since: {type: string}
                until: {type: string}
                state: {$ref: "#/components/schemas/MessageState"}
                new_ids: {type: boolean, default: false}
                confirm: {type: boolean, default: false}
                cursor: {type: string}
              additionalProperties: false
            example: {to: orders@warehouse, since: yesterday, until: today}
      responses:
        "200":
          description: The result of this call
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data:
                    type: object
                    required: [messages, ids, replayed, start, full]
                    properties:
                      messages: {type: integer, minimum: 0}
                      ids: {enum: [kept, new]}
                      replayed: {type: boolean, description: "False: only counted"}
                      start: {type: string}
                      full: {type: boolean, description: The action's quota is full; continue with `next` later}
                    additionalProperties: false
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /lab/runs:
    post:
      tags: [administration]
      operationId: raceTransports
      summary: Benchmark the transports with real log entries
      description: |
        Sends the same log entry over each transport in `ways` concurrently, through the broker and its limits. Results are server-sent events, each with one JSON
        object in `data:` (`LabEvent`): `started`, then `progress` four times a second, then `done`. Closing the
        connection ends the run. Only one run can be active. `docs/guides/lab.md` explains the figures.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                ways: {type: array, minItems: 1, uniqueItems: true, items: {enum: [inproc, http, grpc, rpc, amqp]}, default: [http, grpc, rpc, amqp]}
                payload:
                  description: The log entry; at most `lab.max_payload_bytes`
                  type: object
                  required: [name, data]
                  properties:
                    name: {type: string}
                    data: {type: string}
                  additionalProperties: false
                ack: {enum: [accepted, stored], default: stored}
                rate: {type: integer, minimum: 0, default: 200, description: "Requests per second per transport, on a fixed schedule; at most `lab.max_rate`. Latency counts from when a request was due. 0: as fast as responses arrive"}
                seconds: {type: integer, minimum: 1, default: 5, description: At most `lab.max_seconds`}
                in_flight: {type: integer, minimum: 1, default: 32, description: "Concurrent requests per transport; at most `lab.max_in_flight`"}
              additionalProperties: false
            example: {ways: [http, grpc, rpc, amqp], payload: {name: lab, data: hello}, ack: stored, rate: 20, seconds: 1, in_flight: 4}
      responses:
        "200":
          description: Events until the run ends
          content:
            text/event-stream:
              schema: {type: string}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /receipts/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
    get:
      tags: [administration]
      operationId: getReceipt
      summary: Get the state of a message
      description: |
        The broker queries the store, the mailbox and the queue on each request; with RabbitMQ, it also tracks the messages that it published.
        If the states differ, the order of precedence is stored, queued, spooled, dead-lettered, expired, discarded. Pass an idempotency key as it was sent;
        the caller's own keys are searched first. An id that no component knows, or still remembers, is `unknown`.
        If a component is unreachable and no other has the message, the response is 503.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: action, in: query, description: "Selects the action, if one key was used for several", schema: {type: string}, example: log}
      responses:
        "200":
          description: The receipt
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Receipt"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /ledger:
    get:
      tags: [administration]
      operationId: getLedger
      summary: Account for all accepted messages
      description: |
        accepted = stored + dead_lettered + discarded + expired + in_flight. Each component counts its own events in the transaction that causes
        them, so the equation holds across restarts. `unaccounted` is the difference: above 0, messages were lost; below 0, they were counted twice,
        which happens briefly while they are moving.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The current counts
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/Ledger"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /system:
    get:
      tags: [administration]
      operationId: getSystem
      summary: Get the health, rates, queue and addresses known to this process
      description: |
        Rates cover the last ten seconds and the last minute. Quantiles cover the last minute, are interpolated within histogram
        buckets, and are null if there were no calls. A part that is currently unavailable is replaced by `{"error": …}`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The current status
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {$ref: "#/components/schemas/AlwaysFalse"}
                  message: {type: string}
                  data: {$ref: "#/components/schemas/System"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /ping:
    get:
      tags: [process]
      operationId: ping
      summary: Check that the server responds
      responses:
        "200":
          description: The server is running
          content:
            text/plain:
              schema: {type: string}
  /healthz:
    get:
      tags: [process]
      operationId: healthz
      summary: Check liveness, without querying dependencies
      responses:
        "200": {description: The process is alive}
  /readyz:
    get:
      tags: [process]
      operationId: readyz
      summary: Check the readiness of each component
      responses:
        "200":
          description: Ready
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "503":
          description: Not ready; `parts` gives the reasons
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
  /metrics:
    get:
      tags: [process]
      operationId: metrics
      summary: Get metrics in the Prometheus text format
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: Metrics
          content:
            text/plain:
              schema: {type: string}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
  /openapi.yaml:
    get:
      tags: [process]
      operationId: description
      summary: Get this document
      responses:
        "200":
          description: OpenAPI 3.1
          content:
            application/yaml:
              schema: {type: string}

components:
  securitySchemes:
    adminToken:
      type: http
      scheme: bearer
      description: The administrator's token, or an API key that lists the action. Administration requires it, except on loopback with `production = false` and without `admin_token_always`
    loginToken:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: The token that a login returned in X-Flexi-Token. Administration requires an administrator's login

  parameters:
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: Identifies this message. 1 to 200 printable ASCII characters, without spaces, quotes or backslashes.
      schema: {type: string, minLength: 1, maxLength: 200}
    Via:
      name: X-Flexi-Via
      in: header
      description: The transport to use
      schema: {$ref: "#/components/schemas/Via"}
    Ack:
      name: X-Flexi-Ack
      in: header
      description: Whether to respond once the message is accepted or stored
      schema: {$ref: "#/components/schemas/Ack"}
    DeliverAt:
      name: X-Flexi-Deliver-At
      in: header
      description: "Holds the message in the queue until this time (RFC 3339), at most a year ahead. The response is sent once it is accepted. Logins cannot be delayed"
      schema: {type: string}
      example: "2026-12-24T18:00:00+01:00"
    TimeoutMs:
      name: X-Flexi-Timeout-Ms
      in: header
      description: How long the caller waits, in milliseconds; capped by the server
      schema: {type: integer, minimum: 0}
    Traceparent:
      name: traceparent
      in: header
      description: W3C trace context
      schema: {type: string}
    MessageKey:
      name: X-Flexi-Key
      in: header
      description: "Optional ordering key: messages with the same key keep their order"
      schema: {type: string}
    MessageId:
      name: X-Flexi-Id
      in: header
      description: The message id assigned by another FlexiConnect process. Other callers use Idempotency-Key
      schema: {type: string, minLength: 1, maxLength: 200}
    AcceptedAt:
      name: X-Flexi-Accepted-At
      in: header
      description: >-
        When the broker accepted the message (RFC 3339), sent between FlexiConnect processes. A process that includes the broker trusts it only
        from itself and from callers with the administrator's token. Future timestamps are clamped to the current time.
      schema: {type: string}
    Hops:
      name: X-Flexi-Hops
      in: header
      description: "The message's hops, each with microseconds since 1970: `broker@1795000000000000 listener@…`. Trusted like X-Flexi-Accepted-At"
      schema: {type: string, maxLength: 1024}
    Client:
      name: X-Flexi-Client
      in: header
      description: The client address of a login, sent between FlexiConnect processes. Trusted like X-Flexi-Accepted-At
      schema: {type: string, maxLength: 64}
    All: {name: all, in: query, required: true, description: Confirms a bulk operation, schema: {$ref: "#/components/schemas/AlwaysTrue"}, example: true}
    LettersOf: {name: action, in: query, description: Only the dead letters of this action, schema: {type: string}, example: log}
    DeadReason: {name: reason, in: query, description: "Only the dead letters of one group: its `reason` in `GET /dlq/groups`", schema: {type: string}}
    DeadBefore:
      name: before
      in: query
      description: Only messages dead-lettered by this time; defaults to now
      schema: {type: string, format: date-time}
      example: "2026-11-24T09:30:00Z"
    Limit:
      name: limit
      in: query
      description: Maximum entries per page. A page also ends at about 2 MiB of JSON
      schema: {type: integer, minimum: 1, maximum: 500, default: 50}
      example: 10
    Cursor:
      name: cursor
      in: query
      description: "`next` from the previous page"
      schema: {type: string}
    Severity:
      name: severity
      in: query
      description: An exact severity, or a comma-separated list of them. Or comparisons of levels, such as `>=warn`, which ignore case and must all hold
      schema: {type: string, maxLength: 1024}
      example: error,fatal
    Field:
      name: field
      in: query
      description: NAME=VALUE matches entries whose field has exactly this value, and !=, <, <=, > and >= compare it. Comma-separated conditions must all match
      schema: {type: string, maxLength: 1024}
      example: user=ada,status=500
    Id:
      name: id
      in: path
      required: true
      schema: {type: string}

  headers:
    Id:
      description: The message id, which is the caller's key or a generated id. Also set on refused requests
      schema: {type: string}
    Way:
      description: "The transport used: `inproc`, `http`, `amqp;queue=embedded`, `amqp;queue=postgresql`, or after a fallback `inproc;fallback-from=amqp`. On an error, the last one tried"
      schema: {type: string}
    Duplicate:
      description: "`true` if the destination already had this message; otherwise omitted"
      schema: {const: "true"}
    Ignored:
      description: "Body fields that were ignored, such as `log.level, priority`; omitted if none"
      schema: {type: string}
    Remarks:
      description: "Warnings about the template and data of a mail that was sent, such as `no value for price; no variable for pirce`, or that a custom service's answer is not JSON; omitted if none"
      schema: {type: string}
    Token:
      description: "The login token, for `Authorization: Bearer <token>`. A JWT with `iss`, `sub` (the user's id), `email`, `iat` and `exp`; omitted if the server has no signing key"
      schema: {type: string, pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+$"}
    Error:
      description: The kind of error, chosen by what the caller can do
      schema: {$ref: "#/components/schemas/ErrorKind"}
    Sent:
      description: "`maybe` if the message may have been stored despite the error; omitted if it definitely was not"
      schema: {const: maybe}
    Declined:
      description: This call started no work. If X-Flexi-Sent is also set, an earlier call with the same id may still be in progress
      schema: {const: "true"}
    RetryAfter:
      description: Seconds to wait before retrying
      schema: {type: integer, minimum: 0}

  responses:
    Done:
      description: Completed or durably queued
      headers:
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Duplicate: {$ref: "#/components/headers/Duplicate"}
        X-Flexi-Ignored: {$ref: "#/components/headers/Ignored"}
        X-Flexi-Remarks: {$ref: "#/components/headers/Remarks"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/DoneEnvelope"}
          example: {error: false, message: logged}
    BacklogMoved:
      description: The whole backlog was processed, or as much as the timeout allowed
      content:
        application/json:
          schema:
            type: object
            required: [error, message, data]
            properties:
              error: {$ref: "#/components/schemas/AlwaysFalse"}
              message: {type: string}
              data:
                type: object
                required: [messages, more]
                properties:
                  messages: {type: integer, minimum: 0}
                  more: {type: boolean, description: "Messages remain: repeat the request"}
                additionalProperties: false
            additionalProperties: false
    Swept:
      description: The number of dead letters processed, and whether more remain
      content:
        application/json:
          schema:
            type: object
            required: [error, message, data]
            properties:
              error: {$ref: "#/components/schemas/AlwaysFalse"}
              message: {type: string}
              data:
                type: object
                required: [letters, more, before]
                properties:
                  letters: {type: integer, minimum: 0}
                  more: {type: boolean, description: The call ran out of time before it finished}
                  before: {type: string, format: date-time, description: Pass this to the next call}
                additionalProperties: false
            additionalProperties: false
          example: {error: false, message: replayed, data: {letters: 12, more: false, before: "2026-11-24T09:30:00.123456Z"}}
    FlowControlled:
      description: The labels that were affected
      content:
        application/json:
          schema:
            type: object
            required: [error, message, data]
            properties:
              error: {$ref: "#/components/schemas/AlwaysFalse"}
              message: {type: string}
              data: {type: array, items: {type: string}}
            additionalProperties: false
    Administered:
      description: Done
      content:
        application/json:
          schema: {$ref: "#/components/schemas/DoneEnvelope"}
          example: {error: false, message: deleted}
    InvalidArgument:
      description: The request is invalid; `message` names the field and what is expected
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: unknown action}
    Unauthenticated:
      description: The credentials are invalid, or a required token is missing
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: invalid credentials}
    PermissionDenied:
      description: The origin, host, user, transport or operation is not allowed
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: this origin may not read or administer}
    AccountRefused:
      description: The request is refused. If the client can do something about it, `code` says what
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/AccountError"}
          example: {error: true, message: "the code is wrong, or was already used", code: otp_wrong}
    NotFound:
      description: The path or resource does not exist
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: no such path}
    Conflict:
      description: The request conflicts with the current state, such as an id already used for another payload
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: this id belongs to another message}
    ContentTooLarge:
      description: The body exceeds the size limit (1 MiB by default)
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: the body is over 1048576 bytes}
    UnsupportedMediaType:
      description: The content type is set and is not JSON
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: the content type must be application/json}
    Unimplemented:
      description: This process does not support the action
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: no such action here}
    Internal:
      description: A bug; please report it
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Sent: {$ref: "#/components/headers/Sent"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: internal error}
    Overloaded:
      description: A limit was reached; retry after Retry-After seconds
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Sent: {$ref: "#/components/headers/Sent"}
        X-Flexi-Declined: {$ref: "#/components/headers/Declined"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: too many requests at once}
    Unavailable:
      description: A dependency is down or its disk is full. The message was not stored, unless X-Flexi-Sent is `maybe`
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Sent: {$ref: "#/components/headers/Sent"}
        X-Flexi-Declined: {$ref: "#/components/headers/Declined"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: the log store is full}
    DeadlineExceeded:
      description: The request timed out, but may have been carried out
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Sent: {$ref: "#/components/headers/Sent"}
        X-Flexi-Declined: {$ref: "#/components/headers/Declined"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: no answer in time}

  schemas:
    Envelope:
      type: object
      required: [error, message]
      properties:
        error: {type: boolean}
        message: {type: string}
        data: {}
        next: {$ref: "#/components/schemas/NextCursor"}
      additionalProperties: true
    EmptyEnvelope:
      type: object
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string, minLength: 1}
      additionalProperties: false
    UserEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string, minLength: 1}
        data: {$ref: "#/components/schemas/User"}
      additionalProperties: false
    Reply:
      type: object
      description: The reply of any action. A custom action's service may add members of its own
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {description: "For `auth`, a `User`; for `mail`, as in `DoneEnvelope`; for a custom action, any JSON value"}
      additionalProperties: true
    DoneEnvelope:
      type: object
      description: Has `data` only for a mail that the SMTP server refused for some recipients, and for a batch of log entries
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string, minLength: 1}
        data:
          type: object
          minProperties: 1
          properties:
            refused: {$ref: "#/components/schemas/RefusedRecipients"}
            ids: {type: array, items: {type: string}, description: The ids of a batch's entries}
          additionalProperties: false
      additionalProperties: false
    RefusedRecipients:
      type: array
      description: The refused recipients of a partly delivered mail; omitted if none
      items:
        type: object
        required: [address, answer, waiting]
        properties:
          address: {type: string}
          answer: {type: string, description: The SMTP server's reply, example: 550 5.1.1 no such user here}
          waiting: {type: boolean, description: "Deferred (4xx): the mail service keeps the mail and retries this recipient alone for 4 days (smtp.deferred_for)"}
        additionalProperties: false
    ErrorEnvelope:
      type: object
      description: Only an `AccountError` and the error of a custom action have further members; the latter's come from its service
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysTrue"}
        message: {type: string, minLength: 1}
      additionalProperties: true
    AlwaysFalse: {type: boolean, not: {const: true}}
    AlwaysTrue: {type: boolean, not: {const: false}}
    NextCursor:
      type: string
      minLength: 1
      description: The cursor of the next page; omitted on the last page
    ErrorKind:
      enum: [invalid_argument, unauthenticated, permission_denied, not_found, conflict, overloaded, unavailable, deadline_exceeded, cancelled, unimplemented, internal]
    Via:
      enum: [auto, inproc, http, rpc, grpc, amqp, ws, nats]
    Ack:
      enum: [accepted, stored]
    HandleRequest:
      type: object
      description: The payload of a custom action is an additional member with the action's name
      required: [action]
      properties:
        action: {type: string, description: "auth, log, mail, or an action that the configuration routes"}
        via: {$ref: "#/components/schemas/Via"}
        ack: {$ref: "#/components/schemas/Ack"}
        id: {type: string, description: "The idempotency key, as in the header"}
        auth: {$ref: "#/components/schemas/Credentials"}
        log: {$ref: "#/components/schemas/LogEntry"}
        mail: {$ref: "#/components/schemas/Mail"}
      additionalProperties: true
    Credentials:
      type: object
      required: [email, password]
      properties:
        email: {type: string}
        password: {type: string, description: At most 72 bytes}
    LoginRequest:
      type: object
      required: [email, password]
      properties:
        email: {type: string}
        password: {type: string, description: At most 72 bytes}
        refresh_token: {type: string, description: "Of the client's earlier session, which a successful login ends"}
        otp: {type: string, description: "The code of the user's authenticator app, or a recovery code"}
        totp_secret: {type: string, description: Of the error `totp_enrolment_required`}
    LogEntry:
      type: object
      description: >-
        In /handle and /log, an array of 1 to 1,000 entries may take the place of one. All are checked before any is stored, and the response lists
        their ids. The schema leaves the array out, so that generated clients keep their types.
      required: [name, data]
      properties:
        name: {type: string}
        data: {description: Any JSON value. One that is not a string is stored as its text}
        severity: {type: string, maxLength: 1024, description: "Free text; missing or empty means none", examples: [error]}
        fields: {description: "An object whose members can be used in filters", examples: [{user: ada}]}
    Mail:
      type: object
      required: [to, subject]
      description: >-
        to, cc and bcc take at most 100 addresses in total. Addresses may be internationalised: the domain is sent in its ASCII form, and non-ASCII
        characters before the @ require a server with SMTPUTF8.
      properties:
        from: {type: string, description: Defaults to the configured sender if missing or empty}
        to: {$ref: "#/components/schemas/Addresses"}
        subject: {type: string}
        message: {type: string, description: Required unless there is a template or html}
        html: {type: string, description: "The HTML part, in place of a template. The plain part is then `message`, or else the text of this HTML"}
        cc: {$ref: "#/components/schemas/Addresses"}
        bcc: {$ref: "#/components/schemas/Addresses", description: Recipients that are not listed in the message}
        reply_to: {type: string, description: One address}
        template: {type: string, pattern: "^[A-Za-z0-9_-]{1,64}$", description: "A template of the mail service (mail.templates_dir); if missing, the default template"}
        data:
          type: object
          description: >-
            Template values, with names made of letters, digits and _. A value is a string, a number, true (shows a section), an object (its own section) or
            an array (one section per element; a non-object element is `item`). At most 1,000 values, nested 4 objects deep.
          additionalProperties: true
        attachments:
          type: array
          maxItems: 20
          items:
            type: object
            required: [name, content]
            properties:
              name: {type: string, maxLength: 255, description: "A file name, never a path"}
              content_type: {type: string, maxLength: 255, description: Defaults to application/octet-stream; must not be multipart/… or message/…}
              content: {type: string, contentEncoding: base64, description: "Line breaks and padding are optional; a data: URL is also accepted"}
              content_id: {type: string, description: "Marks an inline image: with the value logo, the HTML shows it as <img src=\"cid:logo\">"}
    Addresses:
      description: Addresses separated by commas or semicolons, or an array of addresses
      oneOf: [{type: string}, {type: array, items: {type: string}}]
    LogRecord:
      type: object
      required: [id, name, data, created_at, updated_at]
      properties:
        id: {type: string}
        name: {type: string}
        data: {type: string}
        severity: {type: string, description: Present if the sender set one}
        fields: {type: object, description: "Omitted if none. Nested objects are flattened to dotted names"}
        created_at: {type: string, format: date-time, description: When the broker accepted the message}
        updated_at: {type: string, format: date-time}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp, ws, nats], description: The transport it arrived by}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        duplicates: {type: integer, minimum: 0, description: "The number of duplicates received; not included in lists"}
      additionalProperties: false
    MailSummary:
      type: object
      required: [id, from, to, subject, created_at]
      properties:
        id: {type: string}
        from: {type: string}
        to: {type: array, items: {type: string}}
        subject: {type: string}
        created_at: {type: string, format: date-time}
        state: {type: string, enum: [sending, sent, undecided, unsent], description: "SMTP delivery only. undecided: the sending process died, and the server may have the mail"}
        updated_at: {type: string, format: date-time, description: SMTP delivery only. When the mail entered its state}
        attempts: {type: integer, minimum: 1, description: SMTP delivery only}
        answer: {type: string, description: "The SMTP server's last reply, or why it was unreachable", example: "250 2.0.0 Ok: queued as 4BqT7x"}
        refused: {$ref: "#/components/schemas/RefusedRecipients"}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp, ws, nats], description: The transport it arrived by}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        duplicates: {type: integer, minimum: 0}
      additionalProperties: false
    TraceId: {type: string, pattern: "^[0-9a-f]{32}$", description: W3C trace id}
    Hops:
      type: array
      description: Where the message has been, oldest first
      items:
        type: object
        required: [at, time]
        properties:
          at: {type: string, description: "broker, broker>amqp (forwarded by AMQP), listener, logger, …"}
          time: {type: string, format: date-time}
        additionalProperties: false
    Receipt:
      type: object
      required: [id, state]
      properties:
        id: {type: string, description: "The id as stored: an authenticated caller's key is prefixed with its scope"}
        state: {type: string, enum: [stored, filtered, queued, spooled, dead_lettered, expired, discarded, unknown]}
        action: {type: string}
        where: {type: string, description: "logger, mail, queue, listener (being handled), spool, …"}
        reason: {type: string, description: Why it is not stored}
        input: {type: string, description: "The id of the message that steps or `action:` made it from"}
        attempts: {type: integer, minimum: 0, description: Failed attempts}
        accepted_at: {type: string, format: date-time}
        at: {type: string, format: date-time, description: "When it entered this state or, if queued, when its next attempt is due"}
        duplicates: {type: integer, minimum: 0, description: "The number of duplicates received; omitted if the component does not count them"}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp, ws, nats], description: The transport it arrived by}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        destinations:
          type: array
          description: "For an action with `to`: the state at each destination"
          items:
            type: object
            required: [destination, state, attempts]
            properties:
              destination: {type: string, description: Its address without credentials and options}
              state: {type: string, enum: [stored, filtered, queued, spooled, dead_lettered, expired, discarded, unknown]}
              reason: {type: string, description: Why the last attempt failed}
              outputs: {type: array, items: {type: string}, description: "The ids of the first 1,000 retained messages that steps or `action:` made of it"}
              attempts: {type: integer, minimum: 0, description: Failed attempts}
              at: {type: string, format: date-time}
            additionalProperties: false
        refused: {$ref: "#/components/schemas/RefusedRecipients"}
        not_asked: {type: array, items: {type: string}, description: Unreachable components}
      additionalProperties: false
    LedgerLine:
      type: object
      required: [accepted, stored, dead_lettered, discarded, expired, in_flight, duplicates, redelivered, filtered, unaccounted]
      properties:
        action: {type: string}
        way: {type: string}
        accepted: {type: integer, description: Ids acknowledged with a 202}
        stored: {type: integer}
        dead_lettered: {type: integer, description: Current dead letters}
        discarded: {type: integer, description: "Discarded by an operator, or failed with an error returned to the caller"}
        expired: {type: integer, description: The caller's deadline passed first}
        in_flight: {type: integer, description: "Queued, spooled, or being handled"}
        duplicates: {type: integer, description: "Repeated ids; not part of the equation"}
        redelivered: {type: integer, description: "Attempts after the first; not part of the equation"}
        filtered: {type: integer, description: The part of `stored` that an action's `when` filtered out}
        unaccounted: {type: integer, description: "accepted minus the five other terms; above 0, messages were lost"}
    Ledger:
      allOf:
        - {$ref: "#/components/schemas/LedgerLine"}
        - type: object
          required: [adds_up, moving, lines, books, not_asked]
          properties:
            adds_up: {type: boolean, description: "Every line balances, and every component responded"}
            moving: {type: boolean, description: The counts changed while they were being read}
            lines: {type: array, items: {$ref: "#/components/schemas/LedgerLine"}, description: By action and transport}
            books:
              type: array
              description: Each component's own counts
              items:
                type: object
                required: [book, lines]
                properties:
                  book: {type: string}
                  lines: {type: array, items: {$ref: "#/components/schemas/LedgerLine"}}
                additionalProperties: false
            not_asked: {type: array, items: {type: string}, description: "Unreachable components. If there are any, the ledger is incomplete"}
    MailHogPage:
      type: object
      required: [total, count, start, items]
      properties:
        total: {type: integer}
        count: {type: integer}
        start: {type: integer}
        items: {type: array, items: {$ref: "#/components/schemas/MailHogMessage"}}
      additionalProperties: false
    MailHogMessage:
      type: object
      required: [ID, From, To, Content, Created, MIME, Raw]
      properties:
        ID: {type: string}
        From: {type: object, required: [Relays, Mailbox, Domain, Params]}
        To: {type: array, items: {type: object, required: [Relays, Mailbox, Domain, Params]}}
        Content: {type: object, required: [Headers, Body, Size, MIME]}
        Created: {type: string, format: date-time}
        MIME: {type: [object, "null"], required: [Parts]}
        Raw: {type: object, required: [From, To, Data, Helo]}
      additionalProperties: false
    MailInFull:
      type: object
      required: [id, from, to, subject, created_at, html, plain, source]
      properties:
        id: {type: string}
        from: {type: string}
        to: {type: array, items: {type: string}}
        subject: {type: string}
        created_at: {type: string, format: date-time}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp, ws, nats], description: The transport it arrived by}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        duplicates: {type: integer, minimum: 0}
        html: {type: string}
        plain: {type: string}
        source: {type: string, description: The whole message as SMTP sends it}
        source_base64: {type: string, contentEncoding: base64, description: "The exact bytes of a message that is not valid UTF-8; otherwise omitted"}
        attachments:
          type: array
          description: Inline images first; omitted if none
          items:
            type: object
            required: [name, content_type, bytes, content]
            properties:
              name: {type: string}
              content_type: {type: string}
              content_id: {type: string, description: "For an inline image, referenced as <img src=\"cid:…\"> in `html`"}
              bytes: {type: integer, minimum: 0}
              content: {type: string, contentEncoding: base64}
            additionalProperties: false
      additionalProperties: false
    User:
      type: object
      required: [id, email, active, created_at, updated_at]
      properties:
        id: {type: integer}
        email: {type: string}
        first_name: {type: string}
        last_name: {type: string}
        active: {type: integer, enum: [0, 1]}
        created_at: {type: string, format: date-time}
        updated_at: {type: string, format: date-time}
      additionalProperties: false
    Me:
      type: object
      required: [id, email, active, created_at, updated_at, administrator]
      properties:
        id: {type: integer}
        email: {type: string}
        first_name: {type: string}
        last_name: {type: string}
        active: {type: integer, enum: [1]}
        created_at: {type: string, format: date-time}
        updated_at: {type: string, format: date-time}
        signed_up: {type: boolean, description: "Present only if the user signed up, instead of being created by an administrator"}
        roles: {type: array, items: {type: string}, description: Present only if the user has any}
        administrator: {type: boolean, description: Whether the user's tokens may read and administer}
      additionalProperties: false
    Session:
      type: object
      required: [access_token, token_type, expires_in, refresh_token, user]
      properties:
        access_token: {type: string, description: A JWT}
        token_type: {type: string, enum: [Bearer]}
        expires_in: {type: integer, description: Seconds until the access token expires}
        refresh_token: {type: string}
        user: {$ref: "#/components/schemas/User"}
        recovery_codes: {type: array, items: {type: string}, description: Present only if the user has just added a second factor}
      additionalProperties: false
    SessionEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string, minLength: 1}
        data: {$ref: "#/components/schemas/Session"}
      additionalProperties: false
    PasswordChangedEnvelope:
      type: object
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string, minLength: 1}
        data: {$ref: "#/components/schemas/Session"}
      additionalProperties: false
    RefreshTokenRequest:
      type: object
      required: [refresh_token]
      properties:
        refresh_token: {type: string}
      additionalProperties: false
    EmailRequest:
      type: object
      required: [email]
      properties:
        email: {type: string}
      additionalProperties: false
    NameChanges:
      type: object
      properties:
        first_name: {type: string}
        last_name: {type: string}
      additionalProperties: false
    SignUpRequest:
      type: object
      required: [email]
      properties:
        email: {type: string}
        first_name: {type: string}
        last_name: {type: string}
      additionalProperties: false
    ConfirmRequest:
      type: object
      required: [token, password]
      properties:
        token: {type: string, description: The token of the mailed link}
        password: {$ref: "#/components/schemas/NewPassword"}
        first_name: {type: string}
        last_name: {type: string}
      additionalProperties: false
    ResetRequest:
      type: object
      required: [token, password]
      properties:
        token: {type: string, description: The token of the mailed link}
        password: {$ref: "#/components/schemas/NewPassword"}
      additionalProperties: false
    ConfirmEmailRequest:
      type: object
      required: [token, current_password]
      properties:
        token: {type: string, description: The token of the mailed link}
        current_password: {type: string, description: The password of the account whose address changes}
      additionalProperties: false
    ChangeEmailRequest:
      type: object
      required: [email, current_password]
      properties:
        email: {type: string}
        current_password: {type: string}
      additionalProperties: false
    CheckLinkRequest:
      type: object
      required: [token]
      properties:
        token: {type: string, description: The token of the mailed link}
      additionalProperties: false
    MailedLink:
      type: object
      required: [action, email]
      properties:
        action: {type: string, description: "`confirm`, `reset-password` or `confirm-email`"}
        email: {type: string, description: The address that it was mailed to}
        invited: {type: boolean, description: Present if the user was invited and has no password yet}
      additionalProperties: false
    MailedLinkEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/MailedLink"}
      additionalProperties: false
    App:
      type: object
      required: [name, url, texts]
      properties:
        name: {type: string}
        url: {type: string}
        texts: {type: object, additionalProperties: {type: string}, description: Those of `authentication.link_texts_file`}
      additionalProperties: false
    AppEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/App"}
      additionalProperties: false
    Roles:
      type: object
      required: [roles]
      properties:
        roles: {type: array, maxItems: 20, items: {type: string, pattern: "^[A-Za-z0-9_-]{1,48}$"}}
      additionalProperties: false
    RolesEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/Roles"}
      additionalProperties: false
    AccountError:
      type: object
      required: [error, message]
      properties:
        error: {$ref: "#/components/schemas/AlwaysTrue"}
        message: {type: string, minLength: 1}
        code: {type: string, enum: [otp_required, otp_wrong, otp_locked, totp_enrolment_required, totp_secret_ended, fresh_login_required, provider_refused, identity_not_linked, identity_taken, email_not_verified, account_exists, last_credential]}
        data: {$ref: "#/components/schemas/TotpOffer"}
      additionalProperties: false
    TotpOffer:
      type: object
      required: [totp_secret, url]
      properties:
        totp_secret: {type: string, description: In base32}
        url: {type: string, description: "An otpauth:// address, for a QR code"}
      additionalProperties: false
    TotpOfferEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/TotpOffer"}
      additionalProperties: false
    ConfirmTotpRequest:
      type: object
      required: [totp_secret, otp]
      properties:
        totp_secret: {type: string}
        otp: {type: string}
      additionalProperties: false
    LinkedIdentity:
      type: object
      required: [issuer, subject]
      properties:
        issuer: {type: string}
        subject: {type: string}
        provider: {type: string, description: Absent if the provider is no longer configured}
      additionalProperties: false
    LoginMethods:
      type: object
      required: [password, totp, recovery_codes_left, identities]
      properties:
        password: {type: boolean}
        totp: {type: boolean}
        recovery_codes_left: {type: integer}
        identities: {type: array, items: {$ref: "#/components/schemas/LinkedIdentity"}}
      additionalProperties: false
    LoginMethodsEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/LoginMethods"}
      additionalProperties: false
    Provider:
      type: object
      required: [name]
      properties:
        name: {type: string}
      additionalProperties: false
    ProvidersEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {type: array, items: {$ref: "#/components/schemas/Provider"}}
      additionalProperties: false
    StartProviderRequest:
      type: object
      required: [provider]
      properties:
        provider: {type: string}
        return_url: {type: string, description: "One of the provider's `return_urls`; by default, the first"}
        fresh: {type: boolean, description: Asks the provider not to reuse an older login}
      additionalProperties: false
    ProviderStart:
      type: object
      required: [url, login_token]
      properties:
        url: {type: string}
        login_token: {type: string, description: Keep it in the browser's tab}
      additionalProperties: false
    ProviderStartEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {$ref: "#/components/schemas/ProviderStart"}
      additionalProperties: false
    ProviderResponse:
      type: object
      required: [login_token, url]
      properties:
        login_token: {type: string, description: Of `account.start_provider`}
        url: {type: string, description: "The address at which the browser came back, with its query"}
      additionalProperties: false
    ProviderLoginRequest:
      type: object
      required: [login_token, url]
      properties:
        login_token: {type: string, description: Of `account.start_provider`}
        url: {type: string, description: "The address at which the browser came back, with its query"}
        refresh_token: {type: string, description: "Of the client's earlier session, which a successful login ends"}
        otp: {type: string, description: "The code of the user's authenticator app, or a recovery code"}
        totp_secret: {type: string, description: Of the error `totp_enrolment_required`}
      additionalProperties: false
    UserDetails:
      type: object
      required: [id, email, active, created_at, updated_at, roles, signed_up, totp]
      properties:
        id: {type: integer}
        email: {type: string}
        first_name: {type: string}
        last_name: {type: string}
        active: {type: integer, enum: [0, 1]}
        created_at: {type: string, format: date-time}
        updated_at: {type: string, format: date-time}
        roles: {type: array, items: {type: string}}
        signed_up: {type: boolean}
        totp: {type: boolean, description: Whether the user has a second factor}
      additionalProperties: false
    UserDetailsEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {$ref: "#/components/schemas/AlwaysFalse"}
        message: {type: string}
        data: {type: array, items: {$ref: "#/components/schemas/UserDetails"}}
        next: {$ref: "#/components/schemas/NextCursor"}
      additionalProperties: false
    DiscoveryDocument:
      type: object
      required: [issuer, jwks_uri, subject_types_supported, id_token_signing_alg_values_supported]
      properties:
        issuer: {type: string}
        jwks_uri: {type: string}
        subject_types_supported: {type: array, items: {type: string}}
        id_token_signing_alg_values_supported: {type: array, items: {type: string}}
      additionalProperties: false
    SigningKeys:
      type: object
      required: [keys]
      properties:
        keys: {type: array, items: {type: object, additionalProperties: {type: string}}}
      additionalProperties: false
    ChangePasswordRequest:
      type: object
      required: [current_password, password]
      properties:
        current_password: {type: string}
        password: {type: string}
      additionalProperties: false
    UpdateKeyRequest:
      type: object
      required: [actions]
      properties:
        actions: {type: array, minItems: 1, items: {type: string}}
      additionalProperties: false
    CreateKeyRequest:
      type: object
      required: [name, actions]
      properties:
        name: {type: string, pattern: "^[A-Za-z0-9_-]{1,48}$"}
        actions: {type: array, minItems: 1, maxItems: 1000, items: {type: string}}
      additionalProperties: false
    Key:
      type: object
      required: [name, actions, created_at]
      properties:
        name: {type: string}
        actions: {type: array, items: {type: string}}
        created_at: {type: string, format: date-time}
        key: {type: string, description: "The secret for `Authorization: Bearer`; only in the response that creates it"}
      additionalProperties: false
    ActionAccess:
      type: object
      required: [action, callers, refused]
      properties:
        action: {type: string}
        callers: {type: array, items: {type: string}}
        hook: {type: string, description: "The action's `hook` setting, if it has one"}
        refused: {type: integer, description: Calls and webhooks that this process has refused since it started}
        refusing: {type: boolean, description: It refused one in the last 10 minutes}
        last_refusal: {type: string}
        last_refusal_at: {type: string, format: date-time}
    Active:
      description: Whether the user may log in; a new user may by default
      oneOf: [{type: boolean}, {type: integer, minimum: 0, maximum: 1}]
    NewPassword:
      type: string
      format: password
      description: From 8 characters (`authentication.min_password_length`) to 72 bytes. Must not be a common password or the user's e-mail address or name. There are no composition rules.
      minLength: 8
    CreateUserRequest:
      type: object
      required: [email, password]
      properties:
        email: {type: string, maxLength: 254}
        first_name: {type: string, maxLength: 255}
        last_name: {type: string, maxLength: 255}
        active: {$ref: "#/components/schemas/Active"}
        password: {$ref: "#/components/schemas/NewPassword"}
      additionalProperties: false
    UserChanges:
      type: object
      properties:
        id: {type: integer, description: The id in the path takes precedence}
        email: {type: string, maxLength: 254}
        first_name: {type: string, maxLength: 255}
        last_name: {type: string, maxLength: 255}
        active: {$ref: "#/components/schemas/Active"}
        created_at: {type: string, description: Ignored}
        updated_at: {type: string, description: Ignored}
      additionalProperties: false
    System:
      type: object
      required: [version, role, pid, started_at, uptime_seconds, readiness, listening, quantiles, actions, queue, stores, services, peers, sources, destinations, quotas, processes]
      properties:
        version: {type: string}
        role: {type: string, description: all-in-one or the service's command}
        pid: {type: integer}
        started_at: {type: string, format: date-time}
        uptime_seconds: {type: integer, minimum: 0}
        readiness: {$ref: "#/components/schemas/Readiness"}
        listening:
          type: array
          items:
            type: object
            required: [via, endpoint]
            properties: {via: {type: string}, endpoint: {type: string}}
            additionalProperties: false
        quantiles: {type: string, description: How the quantiles were computed}
        actions:
          type: array
          items:
            type: object
            required: [action, calls_per_second_10s, calls_per_second_60s, p50_ms, p99_ms, ways]
            properties:
              action: {type: string}
              calls_per_second_10s: {type: number, minimum: 0}
              calls_per_second_60s: {type: number, minimum: 0}
              p50_ms: {type: [number, "null"]}
              p99_ms: {type: [number, "null"]}
              ways:
                type: array
                items: {$ref: "#/components/schemas/SystemWay"}
            additionalProperties: false
        queue:
          description: null if this process has no queue
          oneOf:
            - type: "null"
            - {$ref: "#/components/schemas/UnknownPart"}
            - {$ref: "#/components/schemas/EmbeddedQueue"}
            - {$ref: "#/components/schemas/RabbitmqQueue"}
        stores:
          type: array
          items:
            type: object
            required: [name, kind, state]
            properties:
              name: {type: string}
              kind: {type: string}
              state: {type: string, enum: [ok, failing]}
              because: {type: string}
              bytes: {type: integer, minimum: 0}
            additionalProperties: false
        services:
          type: array
          description: >-
            Each replica of each service; those in other processes are queried individually. A service that runs alone reports only itself.
          items: {$ref: "#/components/schemas/SystemServiceRow"}
        sources: {$ref: "#/components/schemas/Sources"}
        destinations: {$ref: "#/components/schemas/Destinations"}
        outages:
          type: array
          description: The custom services whose calls all end in a lost connection or a 502
          items:
            type: object
            required: [action, because]
            properties:
              action: {type: string}
              because: {type: string}
            additionalProperties: false
        access:
          type: object
          required: [production, open, actions]
          properties:
            production: {type: boolean}
            open: {type: array, items: {type: string}, description: "Actions, hooks and sources that other machines can use without a credential"}
            actions: {type: array, items: {$ref: "#/components/schemas/ActionAccess"}}
        diagnostics: {$ref: "#/components/schemas/Diagnostics"}
        quotas:
          type: array
          description: Each action's largest backlog in the journal, including dead letters; parked backlogs do not count
          items:
            type: object
            required: [action, messages, bytes, max_messages, max_bytes, full]
            properties:
              action: {type: string}
              messages: {type: integer, minimum: 0}
              bytes: {type: integer, minimum: 0}
              max_messages: {type: integer}
              max_bytes: {type: integer}
              uncollected_messages: {type: integer, description: "`messages` without those that are collected for objects. Present if a destination writes objects"}
              uncollected_bytes: {type: integer, description: Likewise}
              full: {type: boolean, description: Its sources are paused and its callers are refused}
              disk_full: {type: boolean, description: Present if it is full because the data folder's disk is nearly full}
            additionalProperties: false
        processes:
          type: array
          description: The processes that share the journal. Empty without `journal.url`
          items:
            type: object
            required: [name, self, state, leases]
            properties:
              name: {type: string}
              self: {type: boolean, description: True for the responding process}
              state: {type: string, enum: [ok, gone]}
              leases: {type: integer, minimum: 0, description: The number of sources and destinations that it owns}
            additionalProperties: false
        peers:
          type: array
          items:
            type: object
            required: [peer, addresses]
            properties:
              peer: {type: string}
              addresses:
                type: array
                items:
                  type: object
                  required: [address, state, calls, failures_in_a_row]
                  properties:
                    address: {type: string}
                    state: {type: string, enum: [used, set_aside, probing]}
                    aside_ms: {type: integer}
                    because: {type: string}
                    calls: {type: integer, minimum: 0, description: Calls that this process has sent to the address}
                    failures_in_a_row: {type: integer, minimum: 0}
                  additionalProperties: false
            additionalProperties: false
      additionalProperties: false
    EmbeddedQueue:
      type: object
      required: [kind, depth, dead_letters, bytes, oldest_seconds, overdue]
      properties:
        kind: {type: string, enum: [embedded]}
        depth: {type: integer, minimum: 0, description: Messages waiting or being handled}
        dead_letters: {type: integer, minimum: 0}
        bytes: {type: integer, minimum: 0}
        oldest_seconds: {type: [integer, "null"], description: Age of the oldest waiting message}
        fill: {type: number, minimum: 0, description: "The largest share of its quota that an action uses in the request queue; see `quotas` for journals"}
        overdue: {$ref: "#/components/schemas/Overdue"}
      additionalProperties: false
    RabbitmqQueue:
      type: object
      required: [kind, address, connected]
      properties:
        kind: {type: string, enum: [rabbitmq]}
        address: {type: string, description: Without user and password, example: "amqp://rabbitmq:5672/"}
        connected: {type: boolean, description: Whether messages can be published and consumed now}
        version: {type: string, description: "The RabbitMQ version, once known"}
        because: {type: string, description: "Why RabbitMQ could not be queried, or which queues cannot report their depth"}
        depth: {type: integer, minimum: 0, description: Waiting messages}
        dead_letters: {type: integer, minimum: 0}
        queues:
          type: array
          items:
            type: object
            required: [queue, role, messages, consumers]
            properties: {queue: {type: string}, role: {enum: [work, retry, dead]}, messages: {type: integer}, consumers: {type: integer}}
            additionalProperties: false
        overdue: {$ref: "#/components/schemas/Overdue"}
        spool:
          type: object
          required: [usable, messages, dead_letters, bytes, oldest_seconds]
          properties: {usable: {type: boolean}, messages: {type: integer}, dead_letters: {type: integer}, bytes: {type: integer}, oldest_seconds: {type: integer}}
          additionalProperties: false
      additionalProperties: false
    Sources:
      type: array
      description: The entries of all actions' `from`
      items:
        type: object
        required: [action, source, label, taken, duplicates, state]
        properties:
          action: {type: string}
          source: {type: string, description: "Its name, or else its address without credentials and options"}
          label: {type: string, example: orders@shop}
          taken: {type: integer, minimum: 0, description: "Messages since start-up, including duplicates"}
          duplicates: {type: integer, minimum: 0}
          state: {type: string, enum: [read, failing, ended, waiting, paused, lagging]}
          because: {type: string, description: "Why it is failing, waiting, paused or lagging"}
          owner: {type: string, description: "The process that reads it, with a shared journal"}
          position: {type: string, description: "Where it resumes, if FlexiConnect stores that"}
          lag: {type: integer, minimum: 0, description: "Unread messages, if its server reports them"}
          lag_seconds: {type: integer, minimum: 0, description: "How long its oldest unread message has waited, if that is known"}
          lag_bytes: {type: integer, minimum: 0, description: Unread bytes of files}
          retained_bytes: {type: integer, minimum: 0, description: The WAL that PostgreSQL keeps for its replication slot}
          tables:
            type: array
            description: What a change source has read of each table since it connected
            items:
              type: object
              required: [name, state, copied_rows, estimated_rows, changes]
              properties:
                name: {type: string}
                state: {type: string, enum: [waiting, copying, following, failing]}
                copied_rows: {type: integer, minimum: 0}
                estimated_rows: {type: integer, minimum: 0}
                changes: {type: integer, minimum: 0}
          per_second: {type: number, minimum: 0, description: Only in `GET /flows`}
          last_loss: {type: string, description: The latest report of messages that were removed before they were read}
          last_loss_at: {type: string, format: date-time}
          lost: {type: integer, minimum: 1, description: "All such messages, also before restarts; an unknown number counts as one"}
        additionalProperties: false
    Destinations:
      type: array
      description: The entries of all actions' `to`, and former ones that still hold messages
      items:
        type: object
        required: [action, destination, label, delivered, pending, delayed, dead_letters, state]
        properties:
          action: {type: string}
          destination: {type: string, description: "Its name, or else its address without credentials and options"}
          label: {type: string, example: orders@erp}
          delivered: {type: integer, minimum: 0, description: Messages since start-up}
          pending: {type: integer, minimum: 0, description: "Undelivered messages in the journal. Those in RabbitMQ are counted in `queue.queues`"}
          delayed: {type: integer, minimum: 0, description: Messages in the journal that are not due yet}
          dead_letters: {type: integer, minimum: 0, description: In the journal}
          state: {type: string, enum: [ok, failing, parked, paused, lagging]}
          because: {type: string, description: "Why it is failing, parked, paused or lagging"}
          paused_by: {type: string, enum: [operator, receiver], description: "`receiver`: it answered 410 Gone"}
          owner: {type: string, description: "The process that writes to it, with a shared journal"}
          last_error: {type: string}
          last_error_at: {type: string, format: date-time}
          max_age_seconds: {type: integer, minimum: 1, description: "How long it may collect messages for one object, or how long a job's current run may take"}
          job:
            type: object
            description: The runs of an action with `sync` or `replace`. A member is absent if there is no such run
            properties:
              last_success_at: {type: string, format: date-time}
              last_run_at: {type: string, format: date-time, description: When the last run ended}
              last_run_failed: {type: boolean}
              last_result: {type: string, description: "What the last run did, or why it failed"}
              next_run_at: {type: string, format: date-time, description: "Absent while the job is paused, or if it has no schedule"}
              runs:
                type: array
                description: The last ten, newest first
                items:
                  type: object
                  required: [ended_at, milliseconds, failed, result]
                  properties:
                    ended_at: {type: string, format: date-time}
                    milliseconds: {type: integer, minimum: 0}
                    failed: {type: boolean}
                    result: {type: string}
                  additionalProperties: false
              tables:
                type: array
                description: At most 200 tables of a sync, from the last run that reached them. The failed ones come first
                items:
                  type: object
                  required: [name, read, inserted, updated, deleted, unchanged]
                  properties:
                    name: {type: string}
                    read: {type: integer}
                    inserted: {type: integer}
                    updated: {type: integer}
                    deleted: {type: integer}
                    unchanged: {type: integer}
                    error: {type: string}
                    last_success_at: {type: string, format: date-time}
                  additionalProperties: false
              omitted_tables: {type: integer, minimum: 0}
            additionalProperties: false
          held_until: {type: string, format: date-time, description: The end of the receiver's `Retry-After`}
          per_second: {type: number, minimum: 0, description: Only in `GET /flows`}
          oldest_seconds: {type: integer, minimum: 0, description: The age of the oldest pending message. Only in `GET /flows`}
        additionalProperties: false
    Flow:
      type: object
      required: [action, full, sources, destinations]
      properties:
        action: {type: string}
        full: {type: boolean, description: Its sources are paused and its callers are refused}
        disk_full: {type: boolean, description: Present if it is full because the data folder's disk is nearly full}
        diagnostics: {$ref: "#/components/schemas/Diagnostics"}
        refused: {type: integer, description: Calls and webhooks that this process has refused since it started}
        refusing: {type: boolean, description: It refused one in the last 10 minutes}
        last_refusal: {type: string}
        last_refusal_at: {type: string, format: date-time}
        sources: {$ref: "#/components/schemas/Sources"}
        destinations: {$ref: "#/components/schemas/Destinations"}
      additionalProperties: false
    Diagnostics:
      type: array
      description: The latest warnings and notes (docs/reference/warnings.md)
      items:
        type: object
        required: [code, severity, action, subject, problem, remedy, count]
        properties:
          code: {type: string}
          severity: {enum: [note, warning]}
          action: {type: string, description: Empty for a setting of the process}
          subject: {type: string, description: "An address, file or step; may be empty"}
          problem: {type: string}
          remedy: {type: string, description: May be empty}
          count: {type: integer, minimum: 1, description: "How often it was found, which is no count of messages"}
          last_at: {type: string, format: date-time, description: Absent in a preview}
        additionalProperties: false
    FlowMinute:
      type: object
      required: [at, accepted, delivered, dead_lettered, backlog]
      properties:
        at: {type: string, format: date-time}
        accepted: {type: integer, minimum: 0}
        delivered: {type: integer, minimum: 0, description: Summed over the destinations}
        dead_lettered: {type: integer, minimum: 0}
        backlog: {type: integer, minimum: 0, description: The peak of each action's longest backlog}
      additionalProperties: false
    MessageState:
      enum: [waiting, delayed, delivered, filtered, dead, discarded, expired, requeued]
    StepError:
      type: object
      required: [step, column, message]
      properties:
        step: {type: integer, minimum: 0, description: "From 1; 0: the message itself is damaged"}
        column: {type: integer, minimum: 0, description: "In characters, from 1; 0: unknown"}
        message: {type: string}
      additionalProperties: false
    PreviewRecord:
      type: object
      required: [payload]
      properties:
        payload: {type: string}
        payload_base64: {type: string, description: "The exact bytes, if they are not UTF-8"}
        key: {type: string}
        type: {type: string}
        headers:
          type: array
          items: {type: object, required: [name, value], properties: {name: {type: string}, value: {type: string}}, additionalProperties: false}
        state: {type: string, enum: [delivered, filtered, failed], description: At a destination}
        target: {type: string, description: What the destination's template gives}
        reason: {type: string}
      additionalProperties: false
    FlowPreview:
      type: object
      required: [steps, inputs, diagnostics]
      properties:
        from: {type: object, additionalProperties: {type: string}, description: "Without a message: the addresses of the named sources, without secrets"}
        to: {type: object, additionalProperties: {type: string}, description: The same for the destinations}
        steps: {type: array, items: {type: string}}
        job:
          type: object
          description: Only of a sync job
          required: [table, table_steps, tables]
          properties:
            table: {type: string, description: Whose settings apply; empty if all tables have the same}
            table_steps: {type: integer, minimum: 0, description: "How many of the first `steps` are its exclusions, filters, masks and own steps"}
            tables: {type: array, items: {type: string}, description: Those that the job's settings name}
          additionalProperties: false
        error: {$ref: "#/components/schemas/StepError"}
        diagnostics: {$ref: "#/components/schemas/Diagnostics"}
        inputs:
          type: array
          items:
            type: object
            required: [input, steps, destinations]
            properties:
              input: {$ref: "#/components/schemas/PreviewRecord"}
              error: {$ref: "#/components/schemas/StepError"}
              steps:
                type: array
                items:
                  type: object
                  required: [step, count, records]
                  properties:
                    step: {type: string}
                    count: {type: integer, minimum: 0, description: "Of its outputs; `records` has at most 20"}
                    records: {type: array, items: {$ref: "#/components/schemas/PreviewRecord"}}
                  additionalProperties: false
              destinations:
                type: array
                items:
                  type: object
                  required: [label, records]
                  properties:
                    label: {type: string}
                    records: {type: array, items: {$ref: "#/components/schemas/PreviewRecord"}}
                  additionalProperties: false
            additionalProperties: false
      additionalProperties: false
    FlowMessage:
      type: object
      description: "`type`, `headers`, `file`, `line` and the timelines are only in `GET /flows/messages/{id}`"
      required: [id, action, destinations]
      properties:
        id: {type: string}
        action: {type: string}
        at: {type: string, format: date-time}
        input: {type: string, description: "The id of the message that steps or `action:` made it from"}
        origin: {type: string, description: "A source, `hook` or `caller`"}
        bytes: {type: integer, minimum: 0}
        payload: {type: string}
        payload_base64: {type: string, description: "The exact bytes, if they are not UTF-8"}
        truncated: {$ref: "#/components/schemas/AlwaysTrue", description: A search shows only the start of a long payload}
        replayed: {$ref: "#/components/schemas/AlwaysTrue", description: It is a copy made by a replay}
        key: {type: string}
        key_base64: {type: string}
        type: {type: string}
        headers:
          type: array
          items:
            type: object
            required: [name, value]
            properties: {name: {type: string}, value: {type: string}, value_base64: {type: string}}
            additionalProperties: false
        file: {type: string}
        line: {type: integer, minimum: 1}
        destinations:
          type: array
          items:
            type: object
            required: [label, state]
            properties:
              label: {type: string}
              state: {$ref: "#/components/schemas/MessageState"}
              attempts: {type: integer, minimum: 0}
              reason: {type: string}
              outputs: {type: array, items: {type: string}, description: "The ids of the first 1,000 retained messages that steps or `action:` made of it"}
              payload: {type: string, description: "What this destination got, if a correction has made it differ from the message's `payload`"}
              payload_base64: {type: string, description: "Its exact bytes, if they are not UTF-8"}
              timeline: {type: array, items: {$ref: "#/components/schemas/MessageEvent"}}
            additionalProperties: false
      additionalProperties: false
    MessageEvent:
      type: object
      required: [event, at]
      properties:
        event: {type: string, description: "`accepted`, `failed`, `due`, or the final state"}
        at: {type: string, format: date-time}
        attempt: {type: integer, minimum: 1}
        error: {type: string}
        duration_ms: {type: number, minimum: 0}
        status: {type: integer, description: The receiver's HTTP status}
        response: {type: string, description: The first 1024 bytes of the response body}
      additionalProperties: false
    DeadLetterGroup:
      type: object
      required: [action, reason, count, first_at, last_at, last_id, last_reason]
      properties:
        action: {type: string, description: The action or the destination's label}
        reason: {type: string, description: The common part of its dead letters' reasons}
        count: {type: integer, minimum: 1}
        first_at: {type: string, format: date-time}
        last_at: {type: string, format: date-time}
        last_id: {type: string}
        last_reason: {type: string}
      additionalProperties: false
    SystemServiceRow:
      oneOf:
        - {$ref: "#/components/schemas/RunningService"}
        - {$ref: "#/components/schemas/UnreachableService"}
    RunningService:
      type: object
      required: [service, version, uptime_seconds, readiness, stores]
      properties:
        service: {enum: [authentication, logger, mail]}
        address: {type: string, description: Omitted if the service runs in this process, example: "10.0.0.3:80"}
        version: {type: string}
        uptime_seconds: {type: integer, minimum: 0}
        calls: {type: integer, minimum: 0, description: "Logins, log requests or mails that have reached this replica since its start, by any route"}
        diagnostics: {$ref: "#/components/schemas/Diagnostics"}
        readiness: {$ref: "#/components/schemas/Readiness"}
        stores:
          type: array
          items:
            type: object
            required: [name, kind, state]
            properties:
              name: {type: string, enum: [users, logs, mails, sent_mails, released_mails]}
              kind: {type: string, enum: [sqlite, postgresql, mongodb, mailbox, smtp]}
              state: {type: string, enum: [ok, failing]}
              because: {type: string}
              address: {type: string, description: Without user and password, example: "mongo:27017/logs"}
            additionalProperties: false
      additionalProperties: false
    UnreachableService:
      type: object
      description: An unreachable service
      required: [service, error]
      properties:
        service: {enum: [authentication, logger, mail]}
        address: {type: string, description: Omitted if the service's name does not resolve}
        error: {type: string}
      additionalProperties: false
    SystemWay:
      type: object
      required: [via, state, forbidden, calls, errors, calls_per_second_10s, calls_per_second_60s, p50_ms, p99_ms, errors_per_second_60s]
      properties:
        via: {type: string, enum: [inproc, http, rpc, grpc, amqp, ws, nats]}
        state: {type: string, enum: [healthy, set_aside, probing]}
        failing: {type: boolean, description: Present if all calls failed in the last second that had any}
        forbidden: {type: boolean, description: Callers may not request this transport}
        aside_ms: {type: integer, description: How much longer it stays ejected}
        calls: {type: integer, minimum: 0, description: Calls since start-up}
        errors: {type: integer, minimum: 0, description: "Calls that failed in the transport or the service"}
        calls_per_second_10s: {type: number, minimum: 0}
        calls_per_second_60s: {type: number, minimum: 0}
        errors_per_second_60s: {type: number, minimum: 0}
        p50_ms: {type: [number, "null"]}
        p99_ms: {type: [number, "null"]}
      additionalProperties: false
    Overdue:
      type: array
      description: Actions whose messages have waited for their service longer than usual
      items:
        type: object
        required: [action, messages]
        properties:
          action: {type: string}
          messages: {type: integer, minimum: 1, description: All waiting messages of the action}
          oldest_seconds: {type: integer, description: How long the oldest has waited; not available with RabbitMQ}
        additionalProperties: false
    UnknownPart:
      type: object
      required: [error]
      properties: {error: {type: string}}
      additionalProperties: false
    DeadLetter:
      type: object
      required: [id, action, payload, reason, attempts, accepted_at, dead_at]
      properties:
        id: {type: string}
        action: {type: string}
        payload: {description: The original payload}
        payload_base64: {type: string, description: "The exact bytes, if they are not text"}
        reason: {type: string, description: The last error}
        attempts: {type: integer, minimum: 1}
        answer: {description: The body of a custom service's last error response}
        accepted_at: {type: string, format: date-time}
        dead_at: {type: string, format: date-time}
      additionalProperties: false
    LabEvent:
      description: One event of a benchmark run
      oneOf:
        - {$ref: "#/components/schemas/LabStarted"}
        - {$ref: "#/components/schemas/LabProgress"}
    LabStarted:
      type: object
      required: [type, bounds_ms, ways]
      properties:
        type: {type: string, enum: [started]}
        bounds_ms: {type: array, items: {type: number}, description: Upper bounds of the histograms' buckets; one more bucket follows above the last}
        ways:
          type: array
          items:
            type: object
            required: [via, trace_id]
            properties:
              via: {enum: [inproc, http, grpc, rpc, amqp]}
              trace_id: {$ref: "#/components/schemas/TraceId"}
            additionalProperties: false
      additionalProperties: false
    LabProgress:
      type: object
      required: [type, elapsed_ms, ways]
      properties:
        type: {enum: [progress, done]}
        elapsed_ms: {type: integer, minimum: 0}
        ways: {type: array, items: {$ref: "#/components/schemas/LabWay"}}
      additionalProperties: false
    LabWay:
      type: object
      required: [via, sent, answered, errors, missed, bytes, per_second, p50_ms, p95_ms, p99_ms, buckets]
      properties:
        via: {enum: [inproc, http, grpc, rpc, amqp]}
        sent: {type: integer, minimum: 0}
        answered: {type: integer, minimum: 0, description: Successful requests}
        errors: {type: integer, minimum: 0}
        missed: {type: integer, minimum: 0, description: "Requests that were due but not sent, because `in_flight` requests were running"}
        bytes: {type: integer, minimum: 0, description: Payload bytes of the successful requests}
        per_second: {type: number, minimum: 0, description: "Responses in the last second; in `done`, the average of the run"}
        p50_ms: {type: [number, "null"]}
        p95_ms: {type: [number, "null"]}
        p99_ms: {type: [number, "null"]}
        buckets: {type: array, items: {type: integer, minimum: 0}, description: "The number of responses so far in each latency bucket"}
        last_error: {type: string}
        copies_stored: {type: [integer, "null"], description: "In `done`: this transport's entries in the store; null if the store cannot be queried"}
        unfinished: {type: [integer, "null"], description: "In `done`: entries acknowledged but not stored within `lab.patience`"}
      additionalProperties: false
    Readiness:
      type: object
      required: [ready, draining, parts]
      properties:
        ready: {type: boolean}
        draining: {type: boolean}
        production: {$ref: "#/components/schemas/AlwaysTrue", description: Present in /readyz of a server in production}
        parts: {type: object, additionalProperties: {type: string}}
