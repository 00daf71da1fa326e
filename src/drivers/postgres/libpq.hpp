// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <libpq-fe.h>

#include "runtime/late_library.hpp"

namespace flexi::drivers::postgres {

FLEXI_LATE_LIBRARY(libpq, "libpq.so.5", "users in PostgreSQL");
FLEXI_LATE(libpq, PQbackendPID);
FLEXI_LATE(libpq, PQcancel);
FLEXI_LATE(libpq, PQclear);
FLEXI_LATE(libpq, PQcmdTuples);
FLEXI_LATE(libpq, PQconnectPoll);
FLEXI_LATE(libpq, PQconnectStartParams);
FLEXI_LATE(libpq, PQconninfoFree);
FLEXI_LATE(libpq, PQconninfoParse);
FLEXI_LATE(libpq, PQconsumeInput);
FLEXI_LATE(libpq, PQenterPipelineMode);
FLEXI_LATE(libpq, PQerrorMessage);
FLEXI_LATE(libpq, PQexitPipelineMode);
FLEXI_LATE(libpq, PQfinish);
FLEXI_LATE(libpq, PQflush);
FLEXI_LATE(libpq, PQfmod);
FLEXI_LATE(libpq, PQfname);
FLEXI_LATE(libpq, PQfreeCancel);
FLEXI_LATE(libpq, PQfreemem);
FLEXI_LATE(libpq, PQftype);
FLEXI_LATE(libpq, PQgetCancel);
FLEXI_LATE(libpq, PQgetCopyData);
FLEXI_LATE(libpq, PQgetResult);
FLEXI_LATE(libpq, PQgetisnull);
FLEXI_LATE(libpq, PQgetlength);
FLEXI_LATE(libpq, PQgetvalue);
FLEXI_LATE(libpq, PQisBusy);
FLEXI_LATE(libpq, PQnfields);
FLEXI_LATE(libpq, PQnotifies);
FLEXI_LATE(libpq, PQntuples);
FLEXI_LATE(libpq, PQparameterStatus);
FLEXI_LATE(libpq, PQpipelineSync);
FLEXI_LATE(libpq, PQputCopyData);
FLEXI_LATE(libpq, PQputCopyEnd);
FLEXI_LATE(libpq, PQresultErrorField);
FLEXI_LATE(libpq, PQresultErrorMessage);
FLEXI_LATE(libpq, PQresultStatus);
FLEXI_LATE(libpq, PQsendPrepare);
FLEXI_LATE(libpq, PQsendQuery);
FLEXI_LATE(libpq, PQsendQueryParams);
FLEXI_LATE(libpq, PQsendQueryPrepared);
FLEXI_LATE(libpq, PQserverVersion);
FLEXI_LATE(libpq, PQsetErrorVerbosity);
FLEXI_LATE(libpq, PQsetNoticeProcessor);
FLEXI_LATE(libpq, PQsetnonblocking);
FLEXI_LATE(libpq, PQsocket);
FLEXI_LATE(libpq, PQstatus);
FLEXI_LATE(libpq, PQtransactionStatus);

}  // namespace flexi::drivers::postgres
