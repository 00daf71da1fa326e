# SPDX-License-Identifier: Apache-2.0
flexi_library(flexi_smtp SOURCES smtp_dialogue.cpp smtp_failure.cpp smtp_helo.cpp smtp_mailer.cpp smtp_options.cpp smtp_probe.cpp smtp_session.cpp LINKS flexi_runtime)
flexi_test(smtp_options_test SOURCES smtp_failure_test.cpp smtp_options_test.cpp LINKS flexi_smtp)
flexi_test(smtp_smtptest SOURCES smtp_smtptest.cpp LINKS flexi_smtp)
if(TARGET smtp_smtptest)
  target_compile_definitions(smtp_smtptest PRIVATE PYTHON_PROGRAM="${CMAKE_SOURCE_DIR}/tools/python" SMTP_SERVER_SCRIPT="${CMAKE_CURRENT_SOURCE_DIR}/smtp_test_server.py")
endif()
