# SPDX-License-Identifier: Apache-2.0
openapi: 3.1.0
info:
  title: FlexiConnect
  version: 0.2.0
  summary: One message, any transport, stored once.
  description: |
    **One envelope.** Every answer in JSON is `{"error": bool, "message": string, "data": any}`; `data` is left out where there is
    none, and `next`, the cursor of the next page, on the last page.

    **A 202 is the truth.** With `ack: accepted` the message is durably queued, with `ack: stored` its destination has it. Logs that go by
    the queue default to `accepted`, everything else to `stored`.

    **Stored once.** Give an `Idempotency-Key` and repeat the request as often as you like: the same key with the same payload is stored
    once (`X-Flexi-Duplicate: true` from the second time on), with another payload it is 409.

    **Every answer names its message** and the way it went: `X-Flexi-Id`, `X-Flexi-Way`; an error the last way that was tried, and none
    where none was.

    **A login gives a token** in `X-Flexi-Token` (the body is the contract's): a JWT that `GET /me`, administration and actions that are
    `protected` take as `Authorization: Bearer …` until it expires. Failed logins of one account from one address must wait longer and
    longer; while they must, the answer is the same 401 after the same time.

    **Bodies as your client sends them.** Contract calls take JSON whatever `Content-Type` says. A byte order mark, gzip, deflate, UTF-16 and
    the charset that `Content-Type` names are understood; the limit of 1 MiB holds for the unpacked text.

    **Two surfaces.** The broker takes `POST /`, `/handle` and `/log-gRPC`; the services behind it take `/authenticate`, `/log`, `/send`
    and `/actions/{action}`. In the all-in-one process both are at one address.

    **Who may read.** Contract calls are open to any origin. Reading and administration answer the same origin only and, off loopback,
    want the administrator's token, or that of a login of a user who is an administrator (`authentication.administrators`). What a proxy sends on (`Forwarded`, `Via`, `X-Real-IP`, `X-Forwarded-…`) is off loopback.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
servers:
  - url: /
    description: Where this description came from
tags:
  - name: contract
    description: Calls of the contract, open to any origin
  - name: webhooks
    description: What others' systems send
  - name: administration
    description: Reading and administration
  - name: process
    description: What every process answers
security:
  - {}

paths:
  /:
    get:
      tags: [process]
      operationId: page
      summary: The test page
      responses:
        "200":
          description: The page
          content:
            text/html:
              schema: {type: string}
    post:
      tags: [contract]
      operationId: hit
      summary: Hits the broker
      description: |
        Answers without doing anything. A body may be left out; else it must be one JSON value. The answer is always the same: it names
        neither a message (`X-Flexi-Id`) nor a way (`X-Flexi-Way`), for there is none.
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
          description: The broker is there
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EmptyEnvelope"}
              example: {error: false, message: Hit the broker}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /handle:
    post:
      tags: [contract]
      operationId: handle
      summary: Hands a message to the service that owns its action
      description: |
        The message stands in the field named as the action. `via`, `ack` and `id` stand in the body or in their headers; given in both,
        they must agree.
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
                summary: A log entry, stored before the answer
                value: {action: log, via: http, ack: stored, log: {name: event, data: Some kind of data}}
              auth:
                summary: Checks credentials
                value: {action: auth, auth: {email: admin@example.com, password: verysecret}}
              mail:
                summary: A mail
                value: {action: mail, mail: {from: me@example.com, to: you@example.com, subject: Test email, message: Hello world!}}
              mail_in_full:
                summary: A mail with all that may go with it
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
          description: Done, or durably queued, as `ack` asks
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
            X-Flexi-Way: {$ref: "#/components/headers/Way"}
            X-Flexi-Duplicate: {$ref: "#/components/headers/Duplicate"}
            X-Flexi-Ignored: {$ref: "#/components/headers/Ignored"}
            X-Flexi-Remarks: {$ref: "#/components/headers/Remarks"}
            X-Flexi-Token: {$ref: "#/components/headers/Token"}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/EmptyEnvelope"
                  - $ref: "#/components/schemas/UserEnvelope"
                  - $ref: "#/components/schemas/RefusedEnvelope"
              examples:
                log: {summary: By the queue, value: {error: false, message: logger via RabbitMQ}}
                log-direct: {summary: Directly, value: {error: false, message: logged}}
                mail: {summary: Mail, value: {error: false, message: Message sent to you@example.com}}
                mail-queued: {summary: "Mail with ack accepted: its receipt says what became of it", value: {error: false, message: queued for you@example.com}}
                mail-refused:
                  summary: Mail that others got
                  value:
                    error: false
                    message: Message sent to ann@example.com, bob@example.com
                    data: {refused: [{address: bob@example.com, answer: 550 5.1.1 no such user here, waiting: false}]}
                auth:
                  summary: Credentials match
                  value:
                    error: false
                    message: Authenticated
                    data: {id: 1, email: admin@example.com, first_name: Admin, last_name: User, active: 1, created_at: "2026-11-24T09:30:00.000000Z", updated_at: "2026-11-24T09:30:00.000000Z"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /log-gRPC:
    post:
      tags: [contract]
      operationId: logByGrpc
      summary: Stores a log entry by gRPC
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
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /authenticate:
    post:
      tags: [contract]
      operationId: authenticate
      summary: Says whether credentials match
      description: >-
        An unknown user, a wrong or empty password, an inactive user and one who must wait after failed logins get the same answer after the
        same time. A password over 72 bytes is a 400 for everybody.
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
          description: They match
          headers:
            X-Flexi-Id: {$ref: "#/components/headers/Id"}
            X-Flexi-Token: {$ref: "#/components/headers/Token"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserEnvelope"}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /log:
    post:
      tags: [contract]
      operationId: log
      summary: Stores a log entry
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
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /send:
    post:
      tags: [contract]
      operationId: send
      summary: Renders a mail and sends it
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
        "409": {$ref: "#/components/responses/Conflict"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /actions/{action}:
    post:
      tags: [administration]
      operationId: act
      summary: Any action of a service, with its payload as the body
      description: What FlexiConnect's own processes use among each other. The payload of `log`, `mail` and `auth` is that of their own calls.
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
    post:
      tags: [webhooks]
      operationId: hook
      summary: A webhook of somebody else's, as a message of an action that has `hook`
      description: |
        Any bytes of any type. The signature is checked first, over the raw body: GitHub's, Stripe's, Slack's, that of Standard Webhooks or a plain HMAC, as the action's `hook`
        says. The answer comes once the message is in the queue; delivered again, it is stored once. Other actions have no such path.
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
          description: In the queue. The body is empty, but where Slack asks for its `challenge`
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
      summary: Log entries, newest first
      description: |
        Where MongoDB has them and would take too long to look for parts of words, it looks for whole words, and `message` says so.
        Times are RFC 3339, or shorter: `2026-11-24 09:30`, `1h` (so long ago), `today`, `yesterday`. One without a zone is taken as UTC, and `message` says so.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: Exactly this name, schema: {type: string}, example: event}
        - {name: q, in: query, description: "Terms between blanks: each stands in name or text, also within a word; case and accents make no difference", schema: {type: string}, example: kind data}
        - {name: since, in: query, description: Not older than this, schema: {type: string, format: date-time}, example: "2026-01-01T00:00:00Z"}
        - {name: until, in: query, description: Older than this, schema: {type: string, format: date-time}, example: "2100-01-01T00:00:00Z"}
        - {name: trace, in: query, description: Of this trace (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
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
                  error: {const: false}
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
      summary: One log entry
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The entry, with how often it came again
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: How many log entries there are
      description: Of the same filters as `GET /logs`, exactly. Terms that many entries hold take time; where it is over, the answer is 504.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: Exactly this name, schema: {type: string}, example: event}
        - {name: q, in: query, description: "Terms between blanks: each stands in name or text, also within a word; case and accents make no difference", schema: {type: string}, example: kind data}
        - {name: since, in: query, description: Not older than this, schema: {type: string, format: date-time}, example: "2026-01-01T00:00:00Z"}
        - {name: until, in: query, description: Older than this, schema: {type: string, format: date-time}, example: "2100-01-01T00:00:00Z"}
        - {name: trace, in: query, description: Of this trace (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
        - $ref: "#/components/parameters/Severity"
        - $ref: "#/components/parameters/Field"
      responses:
        "200":
          description: The number
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: New log entries as they are stored
      description: |
        Server-sent events, one entry as JSON in each `data:`. A reader that is too slow gets `{"dropped": n}` in place of what it missed.
        A broker follows all replicas of the logger. Where one has left or joined, or can't be followed, `{"dropped": null, "because": "…"}` says
        that some entries may stand in `GET /logs` only.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: name, in: query, description: Exactly this name, schema: {type: string}, example: event}
        - {name: q, in: query, description: As of `GET /logs`, schema: {type: string}, example: kind}
        - {name: trace, in: query, description: Of this trace (the second part of traceparent), schema: {type: string, pattern: "^[0-9a-f]{32}$"}, example: 4bf92f3577b34da6a3ce929d0e0e4736}
        - $ref: "#/components/parameters/Severity"
        - $ref: "#/components/parameters/Field"
      responses:
        "200":
          description: Events until one side closes
          content:
            text/event-stream:
              schema: {type: string}
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}

  /mails:
    get:
      tags: [administration]
      operationId: listMails
      summary: Mails, newest first, without their content
      description: Those that were caught; where mails go by SMTP, those that a server took, was asked to take or is being asked to take, with their `state` and its words.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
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
                  error: {const: false}
                  message: {type: string}
                  data: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/MailSummary"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /mails/{id}:
    parameters:
      - $ref: "#/components/parameters/Id"
    get:
      tags: [administration]
      operationId: getMail
      summary: One mail with its HTML part, plain part and source
      description: Where mails go by SMTP no copy is kept, and it is what GET /mails tells of it and how it came.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: brief, in: query, description: Without its parts and source, schema: {type: boolean}, example: "true"}
      responses:
        "200":
          description: The mail
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: Deletes a mail
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200": {$ref: "#/components/responses/Administered"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "404": {$ref: "#/components/responses/NotFound"}
        "501": {$ref: "#/components/responses/Unimplemented"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /mails/{id}/release:
    parameters:
      - $ref: "#/components/parameters/Id"
    post:
      tags: [administration]
      operationId: releaseMail
      summary: Sends a caught mail to a real SMTP server
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                to: {type: string, description: Instead of the mail's own recipient}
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
      summary: Who is logged in
      description: The user as of now. A token whose user has been disabled or deleted is worth nothing. Open to any origin, for it wants a token.
      security: [{loginToken: []}]
      responses:
        "200":
          description: The user whose token it is
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
                  message: {type: string, minLength: 1}
                  data: {$ref: "#/components/schemas/Me"}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/DeadlineExceeded"}

  /users:
    get:
      tags: [administration]
      operationId: listUsers
      summary: Users by last name
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: All users
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/User"}}
                  next: {$ref: "#/components/schemas/NextCursor"}
                additionalProperties: false
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
        "503": {$ref: "#/components/responses/Unavailable"}
    post:
      tags: [administration]
      operationId: createUser
      summary: Adds a user
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewUser"}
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

  /users/{id}/password:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    post:
      tags: [administration]
      operationId: resetPassword
      summary: Gives a user a new password
      description: Tokens of earlier logins stay valid until they expire; a user who is disabled has none that is.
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

  /users/{id}:
    parameters:
      - {name: id, in: path, required: true, schema: {type: integer}, example: 1}
    get:
      tags: [administration]
      operationId: getUser
      summary: One user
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
      summary: Changes a user
      description: What is left out stays as it is. A user as it was read may be sent back whole. The password has a call of its own.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UserChanges"}
            example: {last_name: User, active: 1}
      responses:
        "200":
          description: The user as it is now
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
      summary: Removes a user
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The user as it was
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
      summary: What the queue gave up on, newest first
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
                  error: {const: false}
                  message: {type: string, description: "`ok`; or what may be missing, because RabbitMQ or the spool can't be asked"}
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
      summary: Discards all failed messages permanently
      description: As for `POST /dlq/replay`.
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
                  error: {const: false}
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
      summary: Puts all failed messages back into their queues
      description: |
        As many as there is time for within `X-Flexi-Timeout-Ms`. Where the answer says `more`, call again with its `before`, so that what is replayed and
        dies again is left alone. What can't be replayed, because its body is larger than allowed, stays.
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
      - {name: action, in: query, description: "The letter's action, where letters of several have this id", schema: {type: string}, example: log}
    get:
      tags: [administration]
      operationId: getDeadLetter
      summary: One failed message
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: The message, why it failed and how often it was tried
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: Discards a failed message permanently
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
      - {name: action, in: query, description: "The letter's action, where letters of several have this id", schema: {type: string}, example: log}
    post:
      tags: [administration]
      operationId: replayDeadLetter
      summary: Puts a failed message back into the queue
      description: |
        As it is, or with the payload that the body gives. That one must be such as the broker would accept it; what is wrong with it is a 400 that names the field,
        and the letter stays. The id stays, too, and stands for the new payload from then on: sent again with its key the new payload is the same message
        (`X-Flexi-Duplicate`), the old one is 409, for it was never stored. In the ledger the message moves from dead-lettered to in flight.
        Of a request that came by RabbitMQ's `flexi.requests` the payload is the whole request, as `GET /dlq/{id}` shows it, without an `id`.
      security: [{}, {adminToken: []}, {loginToken: []}]
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                payload: {type: [object, array], description: Takes the place of the letter's}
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
      summary: The last alerts
      description: What has gone wrong since the start, and what of it is over, oldest first; at most 500.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: after, in: query, description: "Only those behind this number", schema: {type: integer, minimum: 0}, example: 0}
      responses:
        "200":
          description: The alerts
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
                  message: {type: string}
                  data:
                    type: array
                    items:
                      type: object
                      required: [number, host, cause, text, over, since, at]
                      properties:
                        number: {type: integer}
                        host: {type: string}
                        cause: {type: string, description: The same for the begin and the end of one}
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
      summary: Send an alert to everybody who is told
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: Who took it
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: Take the actions of changed settings
      description: |
        Reads the settings once more, from where they came at the start: file, variables and flags. New, changed and removed actions, with their sources and
        destinations, hold from the next message on; what is under way ends by the old ones. A mistake in the settings changes nothing. All else that has changed needs a restart.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: What has changed
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
                  message: {type: string}
                  data:
                    type: object
                    required: [added, changed, removed, needs_restart]
                    properties:
                      added: {type: array, items: {type: string}, description: Actions}
                      changed: {type: array, items: {type: string}, description: Actions}
                      removed: {type: array, items: {type: string}, description: Actions}
                      needs_restart: {type: array, items: {type: string}, description: Settings that hold from the next start on}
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
                  error: {const: false}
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
                  error: {const: false}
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
                  error: {const: false}
                  message: {type: string}
                  data: {type: array, items: {$ref: "#/components/schemas/Flow"}}
                additionalProperties: false
        "400": {$ref: "#/components/responses/InvalidArgument"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/PermissionDenied"}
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
                  error: {const: false}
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
        - {name: field, in: query, description: "`PATH=VALUE`: a field of a JSON payload, such as `customer.id=17`", schema: {type: string}}
        - {name: since, in: query, description: "Accepted at or after this time: RFC 3339, a date, `2h` (ago), `today` or `yesterday`", schema: {type: string}}
        - {name: until, in: query, description: "Accepted before this time", schema: {type: string}}
        - {name: state, in: query, description: In this state at any destination, schema: {$ref: "#/components/schemas/MessageState"}}
        - {name: after, in: query, description: "`tail` of an earlier answer: returns the messages accepted since, oldest first", schema: {type: string}}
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
                  error: {const: false}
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
                  error: {const: false}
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
      summary: "Resume what was paused"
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
      summary: "Retry a destination's waiting messages now, also within a `Retry-After`"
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

  /flows/replay:
    post:
      tags: [administration]
      operationId: replayMessages
      summary: Count retained messages, or send them again to one destination of their action
      description: |
        Without `confirm` it only counts. While the answer has a `next`, call again with it as `cursor`. To replay exactly what was counted,
        begin with the count's `start` as `cursor`. Messages that are still waiting for this destination are left out.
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
                  error: {const: false}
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
      summary: Races the transports with real log entries
      description: |
        Sends the same log entry by each of the `ways` at the same time, through the broker and its limits, and tells how they do: server-sent events, each one JSON
        object in `data:` (`LabEvent`). The first is `started`; `progress` comes four times a second; `done` is the last. Closing the
        connection ends the race. One at a time. `docs/guides/lab.md` says how to read the figures.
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
                rate: {type: integer, minimum: 0, default: 200, description: "Requests a second of each way on a fixed schedule, at most `lab.max_rate`; a request's time counts from when it was due. 0: as fast as answers come"}
                seconds: {type: integer, minimum: 1, default: 5, description: At most `lab.max_seconds`}
                in_flight: {type: integer, minimum: 1, default: 32, description: "Requests at a time of each way, at most `lab.max_in_flight`"}
              additionalProperties: false
            example: {ways: [http, grpc, rpc, amqp], payload: {name: lab, data: hello}, ack: stored, rate: 20, seconds: 1, in_flight: 4}
      responses:
        "200":
          description: Events until the race has ended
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
      summary: Where a message is
      description: |
        Asked of the store, the mailbox and the queue that have the message; the broker remembers nothing itself. The furthest holds: stored, then queued,
        spooled, dead-lettered, expired, discarded. An idempotency key is found as its sender knows it: the asker's own first. An id that nobody has
        heard of, or has forgotten, is `unknown`; where somebody could not be asked and nobody has it, the answer is 503.
      security: [{}, {adminToken: []}, {loginToken: []}]
      parameters:
        - {name: action, in: query, description: "Of this action only, where one key was used for several", schema: {type: string}, example: log}
      responses:
        "200":
          description: Where it is
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: What became of everything that was accepted
      description: |
        accepted = stored + dead_lettered + discarded + expired + in_flight, counted by those who see it happen, each for itself, in the transaction of what
        they count; so it holds across restarts. unaccounted is what is missing: above 0 something was lost; below 0 it was counted twice, which for a moment
        messages on their way are.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: As of now
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: Health, rates, queue and addresses of everything that this process knows
      description: |
        Rates are those of the last ten seconds and the last minute. Quantiles are of the last minute and estimated: interpolated within the
        buckets of histograms, null where nothing was called. A part that can't be told just now is `{"error": …}` in its place.
      security: [{}, {adminToken: []}, {loginToken: []}]
      responses:
        "200":
          description: As of now
          content:
            application/json:
              schema:
                type: object
                required: [error, message, data]
                properties:
                  error: {const: false}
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
      summary: Whether somebody is there
      responses:
        "200":
          description: Somebody is
          content:
            text/plain:
              schema: {type: string}
  /healthz:
    get:
      tags: [process]
      operationId: healthz
      summary: Liveness; never asks a dependency
      responses:
        "200": {description: The process lives}
  /readyz:
    get:
      tags: [process]
      operationId: readyz
      summary: Readiness, part by part
      responses:
        "200":
          description: Ready
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "503":
          description: Not ready; the parts say why
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
  /metrics:
    get:
      tags: [process]
      operationId: metrics
      summary: Metrics in the Prometheus text format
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
      summary: This description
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
      description: The administrator's token; wanted where the process does not listen on loopback only
    loginToken:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: What a login gave in X-Flexi-Token; for administration it must be an administrator's

  parameters:
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: Names this message. 1 to 200 printable ASCII characters without space, quote or backslash.
      schema: {type: string, minLength: 1, maxLength: 200}
    Via:
      name: X-Flexi-Via
      in: header
      description: The transport to use
      schema: {$ref: "#/components/schemas/Via"}
    Ack:
      name: X-Flexi-Ack
      in: header
      description: What the answer means
      schema: {$ref: "#/components/schemas/Ack"}
    DeliverAt:
      name: X-Flexi-Deliver-At
      in: header
      description: "The message waits in the queue until then, at most a year. It is answered once it is accepted; log-ins can't be delayed"
      schema: {type: string, format: date-time}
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
      description: What messages of one key keep their order by; left out where there is none
      schema: {type: string}
    MessageId:
      name: X-Flexi-Id
      in: header
      description: The message's id as another process of ours has given it; whoever else wants to name a message gives an Idempotency-Key
      schema: {type: string, minLength: 1, maxLength: 200}
    AcceptedAt:
      name: X-Flexi-Accepted-At
      in: header
      description: >-
        When the broker accepted the message, RFC 3339; between our own processes. Where the broker is served beside the services it counts
        from the process itself and with the administrator's token only; a time to come is taken for now.
      schema: {type: string, format: date-time}
    Hops:
      name: X-Flexi-Hops
      in: header
      description: "Where the message has been, each with microseconds since 1970: `broker@1795000000000000 listener@…`; as X-Flexi-Accepted-At"
      schema: {type: string, maxLength: 1024}
    Client:
      name: X-Flexi-Client
      in: header
      description: The address of who logs in, between our own processes; as X-Flexi-Accepted-At
      schema: {type: string, maxLength: 64}
    All: {name: all, in: query, required: true, description: Says that all are meant, schema: {const: true}, example: true}
    LettersOf: {name: action, in: query, description: Letters of this action only, schema: {type: string}, example: log}
    DeadReason: {name: reason, in: query, description: "Only the letters of one group: its `reason` in `GET /dlq/groups`", schema: {type: string}}
    DeadBefore:
      name: before
      in: query
      description: Letters that were dead at this time already; now, where it is not given
      schema: {type: string, format: date-time}
      example: "2026-11-24T09:30:00Z"
    Limit:
      name: limit
      in: query
      description: Entries of one page, at most; long entries end a page sooner (about 2 MiB of JSON)
      schema: {type: integer, minimum: 1, maximum: 500, default: 50}
      example: 10
    Cursor:
      name: cursor
      in: query
      description: "`next` of the page before"
      schema: {type: string}
    Severity:
      name: severity
      in: query
      description: Exactly this severity, or one of several with commas between
      schema: {type: string, maxLength: 1024}
      example: error,fatal
    Field:
      name: field
      in: query
      description: Entries whose field NAME has exactly this VALUE. Several, with commas between, must all hold
      schema: {type: string, maxLength: 1024}
      example: user=ada,status=500
    Id:
      name: id
      in: path
      required: true
      schema: {type: string}

  headers:
    Id:
      description: The message's id, the caller's key or one of ours; also where the request was refused
      schema: {type: string}
    Way:
      description: "How it went: `inproc`, `http`, `amqp;queue=embedded`, `amqp;queue=postgresql`; after a fallback `inproc;fallback-from=amqp`. Of an error the last way that was tried"
      schema: {type: string}
    Duplicate:
      description: "`true` where the destination had this message already; else left out"
      schema: {const: "true"}
    Ignored:
      description: "Fields of the body that nobody reads, as in `log.level, priority`; else left out"
      schema: {type: string}
    Remarks:
      description: "What may be a mistake though the mail was sent: `no value for price; no variable for pirce`, of its template and its data; else left out"
      schema: {type: string}
    Token:
      description: "Proves later who logged in: `Authorization: Bearer <this>`. A JWT with `iss`, `sub` (the user's id), `email`, `iat` and `exp`; left out where the server has no key for tokens"
      schema: {type: string, pattern: "^[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+\\.[A-Za-z0-9_-]+$"}
    Error:
      description: The kind of error, chosen by what the caller can do
      schema: {$ref: "#/components/schemas/ErrorKind"}
    Sent:
      description: "`maybe` where the message may have been stored though this is an error; else left out, and it certainly was not"
      schema: {const: maybe}
    Declined:
      description: Nothing was begun by this very call; with X-Flexi-Sent an earlier one under the same id may still be under way
      schema: {const: "true"}
    RetryAfter:
      description: Seconds to wait before trying again
      schema: {type: integer, minimum: 0}

  responses:
    Done:
      description: Done, or durably queued
      headers:
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
        X-Flexi-Duplicate: {$ref: "#/components/headers/Duplicate"}
        X-Flexi-Ignored: {$ref: "#/components/headers/Ignored"}
        X-Flexi-Remarks: {$ref: "#/components/headers/Remarks"}
      content:
        application/json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/EmptyEnvelope"
              - $ref: "#/components/schemas/RefusedEnvelope"
          example: {error: false, message: logged}
    BacklogMoved:
      description: All of the backlog, or as much as the request's time allowed
      content:
        application/json:
          schema:
            type: object
            required: [error, message, data]
            properties:
              error: {const: false}
              message: {type: string}
              data:
                type: object
                required: [messages, more]
                properties:
                  messages: {type: integer, minimum: 0}
                  more: {type: boolean, description: "Some are left: repeat the request"}
                additionalProperties: false
            additionalProperties: false
    Swept:
      description: How many letters it was, and whether there are more
      content:
        application/json:
          schema:
            type: object
            required: [error, message, data]
            properties:
              error: {const: false}
              message: {type: string}
              data:
                type: object
                required: [letters, more, before]
                properties:
                  letters: {type: integer, minimum: 0}
                  more: {type: boolean, description: Its time was over first}
                  before: {type: string, format: date-time, description: For the next call}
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
              error: {const: false}
              message: {type: string}
              data: {type: array, items: {type: string}}
            additionalProperties: false
    Administered:
      description: Done
      content:
        application/json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/EmptyEnvelope"
              - $ref: "#/components/schemas/RefusedEnvelope"
          example: {error: false, message: deleted}
    InvalidArgument:
      description: The request is wrong; the message names the field and what would be right
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: unknown action}
    Unauthenticated:
      description: The credentials don't match, or the administrator's token is missing
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: invalid credentials}
    PermissionDenied:
      description: Not from here, or not this way
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: this origin may not read or administer}
    NotFound:
      description: There is no such thing
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: no such path}
    Conflict:
      description: The id belongs to a message with another payload
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: this id belongs to another message}
    ContentTooLarge:
      description: The body is over 1 MiB
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: the body is over 1048576 bytes}
    UnsupportedMediaType:
      description: The content type is neither JSON nor missing
      headers:
        X-Flexi-Error: {$ref: "#/components/headers/Error"}
        X-Flexi-Id: {$ref: "#/components/headers/Id"}
        X-Flexi-Way: {$ref: "#/components/headers/Way"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ErrorEnvelope"}
          example: {error: true, message: the content type must be application/json}
    Unimplemented:
      description: There is no such action here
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
      description: A limit is reached; come back after Retry-After seconds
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
      description: Something behind this call is down, or its disk is full; it was not stored unless X-Flexi-Sent says maybe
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
      description: It took longer than allowed; it may have been done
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
      additionalProperties: false
    EmptyEnvelope:
      type: object
      required: [error, message]
      properties:
        error: {const: false}
        message: {type: string, minLength: 1}
      additionalProperties: false
    UserEnvelope:
      type: object
      required: [error, message, data]
      properties:
        error: {const: false}
        message: {type: string, minLength: 1}
        data: {$ref: "#/components/schemas/User"}
      additionalProperties: false
    RefusedEnvelope:
      type: object
      description: Of a mail that the SMTP server took for some recipients and not for others
      required: [error, message, data]
      properties:
        error: {const: false}
        message: {type: string, minLength: 1}
        data:
          type: object
          required: [refused]
          properties:
            refused: {$ref: "#/components/schemas/RefusedRecipients"}
          additionalProperties: false
      additionalProperties: false
    RefusedRecipients:
      type: array
      description: Who did not get a mail that others got; left out where there is none
      items:
        type: object
        required: [address, answer, waiting]
        properties:
          address: {type: string}
          answer: {type: string, description: The SMTP server's words, example: 550 5.1.1 no such user here}
          waiting: {type: boolean, description: "Refused for now (4xx): the mail service keeps the mail and tries it again for him alone, for 4 days (smtp.deferred_for)"}
        additionalProperties: false
    ErrorEnvelope:
      type: object
      required: [error, message]
      properties:
        error: {const: true}
        message: {type: string, minLength: 1}
      additionalProperties: false
    NextCursor:
      type: string
      minLength: 1
      description: The cursor of the next page; left out on the last
    ErrorKind:
      enum: [invalid_argument, unauthenticated, permission_denied, not_found, conflict, overloaded, unavailable, deadline_exceeded, cancelled, unimplemented, internal]
    Via:
      enum: [auto, inproc, http, rpc, grpc, amqp, ws]
    Ack:
      enum: [accepted, stored]
    HandleRequest:
      type: object
      required: [action]
      properties:
        action: {type: string, description: "auth, log, mail, or an action that the configuration routes"}
        via: {$ref: "#/components/schemas/Via"}
        ack: {$ref: "#/components/schemas/Ack"}
        id: {type: string, description: The idempotency key, as in the header}
        auth: {$ref: "#/components/schemas/Credentials"}
        log: {$ref: "#/components/schemas/LogEntry"}
        mail: {$ref: "#/components/schemas/Mail"}
    Credentials:
      type: object
      required: [email, password]
      properties:
        email: {type: string}
        password: {type: string, description: At most 72 bytes}
    LogEntry:
      type: object
      required: [name, data]
      properties:
        name: {type: string}
        data: {type: string}
        severity: {type: string, maxLength: 1024, description: "In your words; missing or empty: none", examples: [error]}
        fields: {description: "An object, by whose members readers can filter", examples: [{user: ada}]}
    Mail:
      type: object
      required: [to, subject]
      description: >-
        to, cc and bcc name 100 addresses at most together. Addresses may be internationalised: a domain is sent in its ASCII form, letters beyond
        ASCII before the @ want a server with SMTPUTF8.
      properties:
        from: {type: string, description: The configured sender where missing or empty}
        to: {$ref: "#/components/schemas/Addresses"}
        subject: {type: string}
        message: {type: string, description: Required unless a template is named}
        cc: {$ref: "#/components/schemas/Addresses"}
        bcc: {allOf: [{$ref: "#/components/schemas/Addresses"}], description: The message does not name them}
        reply_to: {type: string, description: One address}
        template: {type: string, pattern: "^[A-Za-z0-9_-]{1,64}$", description: "One of the mail service's own (mail.templates_dir); missing: the default"}
        data:
          type: object
          description: >-
            Values for the template, by names of letters, digits and _: texts, numbers, true (shows a section), objects (a section of their own) and
            arrays (a section for each element; `item` where it is no object). At most 1,000 values, 4 objects deep.
          additionalProperties: true
        attachments:
          type: array
          maxItems: 20
          items:
            type: object
            required: [name, content]
            properties:
              name: {type: string, maxLength: 255, description: "A file's name, never a path"}
              content_type: {type: string, maxLength: 255, description: application/octet-stream where missing; neither multipart/… nor message/…}
              content: {type: string, contentEncoding: base64, description: "With or without line breaks and padding, also as a browser's data: URL"}
              content_id: {type: string, description: "Of an inline image: the HTML shows it as <img src=\"cid:logo\"> where this is logo"}
    Addresses:
      description: Addresses with commas or semicolons between, or an array of them
      anyOf: [{type: string}, {type: array, items: {type: string}}]
    LogRecord:
      type: object
      required: [id, name, data, created_at, updated_at]
      properties:
        id: {type: string}
        name: {type: string}
        data: {type: string}
        severity: {type: string, description: Where its sender gave one}
        fields: {type: object, description: "Where it has any. Nested objects are flattened, with dots in the names"}
        created_at: {type: string, format: date-time, description: When the broker accepted the message}
        updated_at: {type: string, format: date-time}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp], description: By which it came}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        duplicates: {type: integer, minimum: 0, description: "How often it came again; told of one entry, not in lists"}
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
        state: {type: string, enum: [sending, sent, undecided, unsent], description: "Of a mail that goes by SMTP; undecided: its process died, the server may have it"}
        updated_at: {type: string, format: date-time, description: When a mail that goes by SMTP came to its state}
        attempts: {type: integer, minimum: 1, description: Of a mail that goes by SMTP}
        answer: {type: string, description: "What the SMTP server said last, or why it could not be asked", example: "250 2.0.0 Ok: queued as 4BqT7x"}
        refused: {$ref: "#/components/schemas/RefusedRecipients"}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp], description: By which it came}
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
          at: {type: string, description: "broker, broker>amqp (handed on by amqp), listener, logger, …"}
          time: {type: string, format: date-time}
        additionalProperties: false
    Receipt:
      type: object
      required: [id, state]
      properties:
        id: {type: string, description: "As it is stored: a key of an authenticated caller's has its scope before it"}
        state: {type: string, enum: [stored, filtered, queued, spooled, dead_lettered, expired, discarded, unknown]}
        action: {type: string}
        where: {type: string, description: "logger, mail, queue, listener (being handled), spool, …"}
        reason: {type: string, description: Why it is not stored}
        attempts: {type: integer, minimum: 0, description: That failed}
        accepted_at: {type: string, format: date-time}
        at: {type: string, format: date-time, description: "When it came to this state; while it is queued, when its next attempt is due"}
        duplicates: {type: integer, minimum: 0, description: "How often it came again; missing: not counted there"}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp], description: By which it came}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        destinations:
          type: array
          description: "Of an action with `to`: the message at each destination"
          items:
            type: object
            required: [destination, state, attempts]
            properties:
              destination: {type: string, description: Its address without login and options}
              state: {type: string, enum: [stored, filtered, queued, spooled, dead_lettered, expired, discarded, unknown]}
              reason: {type: string, description: Why the last attempt failed}
              attempts: {type: integer, minimum: 0, description: That failed}
              at: {type: string, format: date-time}
            additionalProperties: false
        refused: {$ref: "#/components/schemas/RefusedRecipients"}
        not_asked: {type: array, items: {type: string}, description: Who could not be asked}
      additionalProperties: false
    LedgerLine:
      type: object
      required: [accepted, stored, dead_lettered, discarded, expired, in_flight, duplicates, redelivered, filtered, unaccounted]
      properties:
        action: {type: string}
        way: {type: string}
        accepted: {type: integer, description: Ids that a 202 was given for}
        stored: {type: integer}
        dead_lettered: {type: integer, description: As of now}
        discarded: {type: integer, description: "By an operator, or failed and the caller was told so"}
        expired: {type: integer, description: The caller's deadline passed first}
        in_flight: {type: integer, description: "Queued, spooled, or being handled"}
        duplicates: {type: integer, description: "Beside the account: the same id again"}
        redelivered: {type: integer, description: "Beside the account: attempts after the first"}
        filtered: {type: integer, description: The part of `stored` that an action's `when` left out}
        unaccounted: {type: integer, description: "accepted minus the five; above 0: lost"}
    Ledger:
      allOf:
        - {$ref: "#/components/schemas/LedgerLine"}
        - type: object
          required: [adds_up, moving, lines, books, not_asked]
          properties:
            adds_up: {type: boolean, description: "Every line is accounted for, and everybody was asked"}
            moving: {type: boolean, description: Messages came or went while it was read}
            lines: {type: array, items: {$ref: "#/components/schemas/LedgerLine"}, description: By action and way}
            books:
              type: array
              description: The numbers as each part counts them for itself
              items:
                type: object
                required: [book, lines]
                properties:
                  book: {type: string}
                  lines: {type: array, items: {$ref: "#/components/schemas/LedgerLine"}}
                additionalProperties: false
            not_asked: {type: array, items: {type: string}, description: Who could not be asked; the ledger is incomplete then}
    MailInFull:
      type: object
      required: [id, from, to, subject, created_at, html, plain, source]
      properties:
        id: {type: string}
        from: {type: string}
        to: {type: array, items: {type: string}}
        subject: {type: string}
        created_at: {type: string, format: date-time}
        way: {type: string, enum: [inproc, http, rpc, grpc, amqp], description: By which it came}
        trace_id: {$ref: "#/components/schemas/TraceId"}
        hops: {$ref: "#/components/schemas/Hops"}
        duplicates: {type: integer, minimum: 0}
        html: {type: string}
        plain: {type: string}
        source: {type: string, description: The whole message as SMTP sends it}
        attachments:
          type: array
          description: Inline images first; left out where there is none
          items:
            type: object
            required: [name, content_type, bytes, content]
            properties:
              name: {type: string}
              content_type: {type: string}
              content_id: {type: string, description: "Of an inline image, <img src=\"cid:…\"> in `html`"}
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
        active: {enum: [0, 1]}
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
        active: {const: 1}
        created_at: {type: string, format: date-time}
        updated_at: {type: string, format: date-time}
        administrator: {type: boolean, description: Whether the user's tokens may read and administer}
      additionalProperties: false
    NewPassword:
      type: string
      format: password
      description: 8 characters (`authentication.min_password_length`) to 72 bytes; neither a common one nor the user's e-mail address or name. No rule of composition.
      minLength: 8
    NewUser:
      type: object
      required: [email, password]
      properties:
        email: {type: string, maxLength: 254}
        first_name: {type: string, maxLength: 255}
        last_name: {type: string, maxLength: 255}
        active: {description: Whether the user may log in, enum: [0, 1, true, false], default: 1}
        password: {$ref: "#/components/schemas/NewPassword"}
      additionalProperties: false
    UserChanges:
      type: object
      properties:
        id: {type: integer, description: The path's counts}
        email: {type: string, maxLength: 254}
        first_name: {type: string, maxLength: 255}
        last_name: {type: string, maxLength: 255}
        active: {enum: [0, 1, true, false]}
        created_at: {type: string, description: Not looked at}
        updated_at: {type: string, description: Not looked at}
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
        quantiles: {type: string, description: How the quantiles came about}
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
          description: null where this process has none
          oneOf:
            - type: "null"
            - {$ref: "#/components/schemas/UnknownPart"}
            - type: object
              required: [kind, depth, dead_letters, bytes, oldest_seconds, overdue]
              properties:
                kind: {const: embedded}
                depth: {type: integer, minimum: 0, description: Messages that wait or are being handled}
                dead_letters: {type: integer, minimum: 0}
                bytes: {type: integer, minimum: 0}
                oldest_seconds: {type: [integer, "null"], description: Age of the oldest that waits}
                fill: {type: number, minimum: 0, description: "The largest share of its quota that an action uses in the request queue; see `quotas` for journals"}
                overdue: {$ref: "#/components/schemas/Overdue"}
              additionalProperties: false
            - type: object
              required: [kind, address, connected]
              properties:
                kind: {const: rabbitmq}
                address: {type: string, description: Without user and password, example: "amqp://rabbitmq:5672/"}
                connected: {type: boolean, description: Whether messages can be published and consumed now}
                version: {type: string, description: "RabbitMQ's, once it was asked"}
                because: {type: string, description: "Why RabbitMQ could not be asked, or which of its queues can't say how full they are"}
                depth: {type: integer, minimum: 0, description: Messages that wait}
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
            Each replica of each service, asked by itself where it is not in this process. At a service alone: what it says of itself.
          items: {$ref: "#/components/schemas/SystemServiceRow"}
        sources: {$ref: "#/components/schemas/Sources"}
        destinations: {$ref: "#/components/schemas/Destinations"}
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
              full: {type: boolean, description: Its sources are paused and its callers are refused}
            additionalProperties: false
        processes:
          type: array
          description: The processes that share the journal. Empty without `journal.url`
          items:
            type: object
            required: [name, self, state, leases]
            properties:
              name: {type: string}
              self: {type: boolean, description: It is the process that answers}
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
                    calls: {type: integer, minimum: 0, description: That this process has sent there}
                    failures_in_a_row: {type: integer, minimum: 0}
                  additionalProperties: false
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
          source: {type: string, description: "Its name, or else its address without login and options"}
          label: {type: string, example: orders@shop}
          taken: {type: integer, minimum: 0, description: "Messages since the start, including duplicates"}
          duplicates: {type: integer, minimum: 0}
          state: {type: string, enum: [read, failing, ended, waiting, paused]}
          because: {type: string, description: "Why it is failing, waiting or paused"}
          owner: {type: string, description: "The process that reads it, with a shared journal"}
          position: {type: string, description: "Where it continues, if FlexiConnect stores that"}
          lag: {type: integer, minimum: 0, description: "Unread messages, if its server tells"}
          lag_bytes: {type: integer, minimum: 0, description: Unread bytes of files}
          retained_bytes: {type: integer, minimum: 0, description: The WAL that PostgreSQL keeps for its replication slot}
          per_second: {type: number, minimum: 0, description: Only in `GET /flows`}
          last_loss: {type: string, description: The latest report of messages that were removed before they were read}
          last_loss_at: {type: string, format: date-time}
        additionalProperties: false
    Destinations:
      type: array
      description: The entries of all actions' `to`, and former ones that still hold messages
      items:
        type: object
        required: [action, destination, label, delivered, pending, delayed, dead_letters, state]
        properties:
          action: {type: string}
          destination: {type: string, description: "Its name, or else its address without login and options"}
          label: {type: string, example: orders@erp}
          delivered: {type: integer, minimum: 0, description: Messages since the start}
          pending: {type: integer, minimum: 0, description: "Undelivered messages in the journal. Those in RabbitMQ are counted in `queue.queues`"}
          delayed: {type: integer, minimum: 0, description: Messages in the journal that are not due yet}
          dead_letters: {type: integer, minimum: 0, description: In the journal}
          state: {type: string, enum: [ok, failing, parked, paused]}
          because: {type: string, description: "Why it is failing, parked or paused"}
          owner: {type: string, description: "The process that writes to it, with a shared journal"}
          last_error: {type: string}
          last_error_at: {type: string, format: date-time}
          held_until: {type: string, format: date-time, description: The end of the receiver's `Retry-After`}
          per_second: {type: number, minimum: 0, description: Only in `GET /flows`}
          oldest_seconds: {type: integer, minimum: 0, description: The age of the oldest pending message. Only in `GET /flows`}
        additionalProperties: false
    Flow:
      type: object
      required: [action, full, sources, destinations]
      properties:
        action: {type: string}
        full: {type: boolean, description: Its quota is full}
        sources: {$ref: "#/components/schemas/Sources"}
        destinations: {$ref: "#/components/schemas/Destinations"}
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
    FlowMessage:
      type: object
      description: "`type`, `headers`, `file`, `line` and the timelines are only in `GET /flows/messages/{id}`"
      required: [id, action, destinations]
      properties:
        id: {type: string}
        action: {type: string}
        at: {type: string, format: date-time}
        origin: {type: string, description: "A source, `hook` or `caller`"}
        bytes: {type: integer, minimum: 0}
        payload: {type: string}
        payload_base64: {type: string, description: "The exact bytes, if they are not UTF-8"}
        truncated: {const: true, description: A search shows only the start of a long payload}
        replayed: {const: true, description: It is a copy made by a replay}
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
        reason: {type: string, description: What the reasons of its letters have in common}
        count: {type: integer, minimum: 1}
        first_at: {type: string, format: date-time}
        last_at: {type: string, format: date-time}
        last_id: {type: string}
        last_reason: {type: string}
      additionalProperties: false
    SystemServiceRow:
      oneOf:
        - type: object
          required: [service, version, uptime_seconds, readiness, stores]
          properties:
            service: {enum: [authentication, logger, mail]}
            address: {type: string, description: Not where it is in this process, example: "10.0.0.3:80"}
            version: {type: string}
            uptime_seconds: {type: integer, minimum: 0}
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
        - type: object
          description: It could not be asked
          required: [service, error]
          properties:
            service: {enum: [authentication, logger, mail]}
            address: {type: string, description: Missing where the service's name leads nowhere}
            error: {type: string}
          additionalProperties: false
    SystemWay:
      type: object
      required: [via, state, forbidden, calls, errors, calls_per_second_10s, calls_per_second_60s, p50_ms, p99_ms, errors_per_second_60s]
      properties:
        via: {type: string, enum: [inproc, http, rpc, grpc, amqp]}
        state: {type: string, enum: [healthy, set_aside, probing]}
        forbidden: {type: boolean, description: Callers may not ask for it}
        aside_ms: {type: integer, description: For how long it is set aside yet}
        calls: {type: integer, minimum: 0, description: Since the start}
        errors: {type: integer, minimum: 0, description: "Of these, those that the transport or the service there failed"}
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
          messages: {type: integer, minimum: 1, description: All of the action's that wait}
          oldest_seconds: {type: integer, description: How long the oldest has waited; RabbitMQ does not tell}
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
        payload: {description: The message as it was}
        payload_base64: {type: string, description: "Its bytes, where they are no text"}
        reason: {type: string, description: The last error}
        attempts: {type: integer, minimum: 1}
        accepted_at: {type: string, format: date-time}
        dead_at: {type: string, format: date-time}
      additionalProperties: false
    LabEvent:
      description: One event of a race
      oneOf:
        - type: object
          required: [type, bounds_ms, ways]
          properties:
            type: {const: started}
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
        - type: object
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
        answered: {type: integer, minimum: 0, description: With success}
        errors: {type: integer, minimum: 0}
        missed: {type: integer, minimum: 0, description: "Due by now and not sent, because `in_flight` requests are under way"}
        bytes: {type: integer, minimum: 0, description: Payload of the requests that were answered}
        per_second: {type: number, minimum: 0, description: "Answered in the last second; in `done` over the whole race"}
        p50_ms: {type: [number, "null"]}
        p95_ms: {type: [number, "null"]}
        p99_ms: {type: [number, "null"]}
        buckets: {type: array, items: {type: integer, minimum: 0}, description: "How many were answered within each bound, so far"}
        last_error: {type: string}
        copies_stored: {type: [integer, "null"], description: "In `done`: entries that the store has of this way's; null where it can't be asked"}
        unfinished: {type: [integer, "null"], description: "In `done`: answered, and not stored when `lab.patience` was over"}
      additionalProperties: false
    Readiness:
      type: object
      required: [ready, draining, parts]
      properties:
        ready: {type: boolean}
        draining: {type: boolean}
        parts: {type: object, additionalProperties: {type: string}}
