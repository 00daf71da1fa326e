# SPDX-License-Identifier: Apache-2.0
# What every way to deliver a mail must do. A new one adds its line to all_mailers.cpp and links its library here.
flexi_test(mailers_conformance_smtptest SOURCES all_mailers.cpp mailer_conformance.cpp LINKS flexi_mailbox flexi_once_mailer flexi_smtp flexi_sqlite_stores)
if(TARGET mailers_conformance_smtptest)
  target_compile_definitions(mailers_conformance_smtptest PRIVATE PYTHON_PROGRAM="${CMAKE_SOURCE_DIR}/tools/python" SMTP_SERVER_SCRIPT="${CMAKE_SOURCE_DIR}/src/mailers/smtp/smtp_test_server.py")
endif()
