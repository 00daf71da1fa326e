// SPDX-License-Identifier: Apache-2.0
#include "services/mail/mail_templates.hpp"

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "services/mail/mail_service.hpp"
#include "services/mail/template_data.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::services::mail {
namespace {

/// The mail service's only template where no folder is set, or one that `mail` names.
std::string html_of(const MailTemplates& templates, const core::Mail& mail) { return templates.render(mail).value().html; }
std::string plain_of(const MailTemplates& templates, const core::Mail& mail) { return templates.render(mail).value().plain; }
core::Mail with_message(std::string message) { return {"", "", "", std::move(message)}; }
core::Mail with_data(std::string name, std::string data) { return {.template_name = std::move(name), .data = std::move(data)}; }

class TemplateFolder : public tests::FolderTest {
 protected:
  void write(const char* name, std::string_view text) { std::ofstream(folder_ + "/" + name, std::ios::binary) << text; }
  std::string problem() {
    auto templates = MailTemplates::load(folder_);
    EXPECT_FALSE(templates);
    return templates ? "" : templates.error().message;
  }
};

TEST(MailTemplates, TheDefaultsEscapeAndKeepLineBreaks) {
  auto templates = MailTemplates::load("").value();
  const std::string message = "Hi <script>alert('x')</script> & \"you\"\nsecond line\n{{message}}";
  const auto html = html_of(templates, with_message(message));
  EXPECT_EQ(html.find("<script>"), std::string::npos);
  EXPECT_NE(html.find("Hi &lt;script&gt;alert(&#39;x&#39;)&lt;/script&gt; &amp; &quot;you&quot;<br>\nsecond line<br>\n{{message}}</p>"), std::string::npos) << html;
  EXPECT_EQ(html.find("white-space"), std::string::npos) << "not every reader knows it";
  EXPECT_NE(html.find("@media"), std::string::npos);
  EXPECT_EQ(plain_of(templates, with_message(message)), message + "\n");
}

TEST_F(TemplateFolder, AUsersPairIsUsedAndEscapedByContext) {
  write("mail.html", "<style>p{color:red}</style><p>{{message}}</p><a href=\"{{message}}\">x</a>");
  write("mail.txt", "Dear all,\n{{message}}\n-- \nus\n");
  auto templates = MailTemplates::load(folder_).value();
  const auto html = html_of(templates, with_message("javascript:alert(1)<b>"));
  EXPECT_EQ(html.find("<b>"), std::string::npos);
  EXPECT_EQ(html.find("href=\"javascript:"), std::string::npos) << html;
  EXPECT_NE(html.find("<p style=\"color:red\">"), std::string::npos) << html;
  EXPECT_EQ(plain_of(templates, with_message("a<b")), "Dear all,\na<b\n-- \nus\n");
}

TEST_F(TemplateFolder, EscapingCanNotBeSwitchedOff) {
  write("mail.txt", "{{message}}");
  write("mail.html", "{{%AUTOESCAPE context=\"JAVASCRIPT\"}}<p>{{message}}</p>");
  EXPECT_NE(problem().find("%AUTOESCAPE"), std::string::npos);
}

TEST_F(TemplateFolder, WhatIsWrongIsNamed) {
  EXPECT_NE(problem().find("contains no templates"), std::string::npos);
  write("mail.html", "<p>{{message}}</p>");
  EXPECT_NE(problem().find("/mail.txt can't be read"), std::string::npos);
  write("mail.txt", "{{message");
  EXPECT_NE(problem().find("mail.txt is not a valid template"), std::string::npos);
  write("mail.txt", "{{message}}");
  write("mail.html", "<p>{{#X}}{{message}}</p>");
  EXPECT_NE(problem().find("mail.html is not a valid template"), std::string::npos);
  write("mail.html", "<p>hello</p>");
  EXPECT_NE(problem().find("mail.html does not show {{message}}"), std::string::npos);
  write("mail.html", "<p>" + std::string(300'000, 'x'));
  EXPECT_NE(problem().find("mail.html is over"), std::string::npos);
}

TEST_F(TemplateFolder, TemplatesAreChosenByName) {
  write("welcome.html", "<style>p{color:red}</style><p title=\"{{name}}\">{{name}}</p><a href=\"{{url}}\">x</a>"
                        "{{#items}}<li>{{title}}: {{price}}{{#tags}}[{{item}}]{{/tags}}</li>{{/items}}{{#vip}}<b>vip</b>{{/vip}}{{#from}}{{city}}{{/from}}");
  write("welcome.txt", "Hi {{name}}{{#note}} ({{note}}){{/note}}! {{message}}");
  auto templates = MailTemplates::load(folder_).value();
  const auto variables = templates.variables();
  EXPECT_EQ(variables.at("mail"), std::set<std::string>{"message"}) << "the default pair is always there";
  EXPECT_EQ(variables.at("welcome"), (std::set<std::string>{"city", "from", "item", "items", "message", "name", "note", "price", "tags", "title", "url", "vip"}));
  const auto mail = with_data("welcome", R"x({"name":"Zoë <script>\"x\"","url":"javascript:alert(1)","vip":true,"hidden":false,"none":null,"from":{"city":"Köln"},)x"
                                         R"("items":[{"title":"A&B","price":19.90,"tags":["x","y"]},{"title":"C","price":-3}],"note":""})");
  const auto html = html_of(templates, mail);
  EXPECT_EQ(html.find("<script"), std::string::npos) << html;
  EXPECT_EQ(html.find("href=\"javascript"), std::string::npos) << html;
  EXPECT_NE(html.find("color:red"), std::string::npos) << html;
  EXPECT_NE(html.find("<li>A&amp;B: 19.90[x][y]</li><li>C: -3</li><b>vip</b>Köln"), std::string::npos) << html;
  EXPECT_EQ(plain_of(templates, mail), "Hi Zoë <script>\"x\"! ");
  EXPECT_EQ(plain_of(templates, with_data("welcome", R"({"name":"Zoë","note":"new","message":"from the data"})")), "Hi Zoë (new)! from the data");
  EXPECT_NE(html_of(templates, with_message("to the default")).find("to the default"), std::string::npos);
}

TEST_F(TemplateFolder, LinksStayWhatTheyAre) {
  write("t.html", "<a href=\"{{url}}\">x</a><img src='{{url}}'>"), write("t.txt", "{{url}}");
  auto templates = MailTemplates::load(folder_).value();
  const auto written = [&](const std::string& url) { return html_of(templates, with_data("t", R"({"url":")" + url + "\"}")); };
  for (const std::string good : {"https://example.com/a?b=c#d", "tel:+49-30-1234", "mailto:ann+news@example.com", "cid:logo", "whatsapp://send", "/a:b", "a b.html", ""})
    EXPECT_EQ(written(good), "<a href=\"" + good + "\">x</a><img src='" + good + "'>");
  EXPECT_EQ(written("data:image/png;base64,AA=="), "<a href=\"#\">x</a><img src='data:image/png;base64,AA=='>");
  for (const auto* bad : {"javascript:alert(1)", " JavaScript:alert(1)", "java\\nscript:alert(1)", "\\u0001javascript:alert(1)", "vbscript:x", "file:///etc/passwd", "data:text/html,x"})
    EXPECT_EQ(written(bad), "<a href=\"#\">x</a><img src='data:,'>") << bad;
  EXPECT_EQ(written("x'\\\"><b>"), "<a href=\"x&#39;&quot;&gt;&lt;b&gt;\">x</a><img src='x&#39;&quot;&gt;&lt;b&gt;'>");
}

TEST_F(TemplateFolder, AValueWithinAnAddressIsEncodedAsItsPlaceWants) {
  write("t.html", R"(<a href="https://{{host}}/{{v}}">p</a><a href="{{#q}}https://x/?a=1&amp;v={{v}}&w={{v}}{{/q}}">n</a><a href="/?{{v}}">q</a><a href="{{v}}{{v}}">m</a>)");
  write("t.txt", "");
  auto templates = MailTemplates::load(folder_).value();
  const auto written = [&](const std::string& value) { return html_of(templates, with_data("t", R"({"host":"localhost:80","q":true,"v":")" + value + "\"}")); };
  EXPECT_EQ(written("a b&c#d+é%20%"),
            R"(<a href="https://localhost:80/a%20b&amp;c%23d+%C3%A9%20%25">p</a>)"
            R"(<a href="https://x/?a=1&amp;v=a%20b%26c%23d%2B%C3%A9%20%25&w=a%20b%26c%23d%2B%C3%A9%20%25">n</a>)"
            R"(<a href="/?a b&amp;c#d+é%20%">q</a><a href="a b&amp;c#d+é%20%a%20b&amp;c%23d+%C3%A9%20%25">m</a>)");
  EXPECT_NE(written("script:x").find("<a href=\"script:xscript%3Ax\">"), std::string::npos) << "two values make no scheme";
}

TEST_F(TemplateFolder, WhatMayBeMisspeltIsNamed) {
  write("t.html", "{{name}}{{#items}}{{title}}{{price}}{{/items}}{{#note}}{{text}}{{/note}}"), write("t.txt", "{{name}}{{BI_NEWLINE}}");
  auto templates = MailTemplates::load(folder_).value();
  const auto remarks = [&](const char* data, const char* message = "") {
    auto mail = with_data("t", data);
    mail.message = message;
    return templates.render(mail).value().remarks;
  };
  EXPECT_EQ(remarks(R"({"name":"Ann","items":[{"title":"x","price":1}]})"), "") << "an optional section";
  EXPECT_EQ(remarks(R"({"name":"","items":[]})"), "");
  EXPECT_EQ(remarks(R"({"name":null,"note":false,"price":1,"items":[{"title":"x"}]})"), "") << "the price stands around the section";
  EXPECT_EQ(remarks(R"({"nmae":"Ann","items":[{"title":"x","pirce":1},{"title":"y","price":2}]})"), "no value for name, price; no variable for items.pirce, nmae");
  EXPECT_EQ(remarks(R"({"name":"Ann"})", "a text that nobody would read"), "no variable for message");
  EXPECT_EQ(templates.render(with_message("hello")).value().remarks, "");
}

TEST_F(TemplateFolder, TextIsReadAsItWasSaved) {
  const std::string text = "<meta charset=\"utf-8\"><p>caf\xC3\xA9 {{message}}</p>";
  const auto shown = [&] { return html_of(MailTemplates::load(folder_).value(), with_message("x")); };
  write("mail.txt", "caf\xE9 {{message}}");
  write("mail.html", "<meta charset=\"Windows-1252\"><p>caf\xE9 {{message}}</p>");
  EXPECT_EQ(shown(), "<meta charset=\"utf-8\"><p>caf\xC3\xA9 x</p>");
  EXPECT_EQ(plain_of(MailTemplates::load(folder_).value(), with_message("x")), "caf\xC3\xA9 x") << "saved as its HTML was";
  write("mail.txt", "{{message}}");
  write("mail.html", "\xEF\xBB\xBF" + text);
  EXPECT_EQ(shown(), "<meta charset=\"utf-8\"><p>caf\xC3\xA9 x</p>");
  std::string utf16 = "\xFF\xFE";
  for (const char c : std::string_view("<p>caf\xE9 {{message}}</p>")) utf16.append({c, '\0'});
  write("mail.html", utf16);
  EXPECT_EQ(shown(), "<p>caf\xC3\xA9 x</p>");
  write("mail.html", "<p>\ncaf\xE9 {{message}}</p>");
  EXPECT_NE(problem().find("/mail.html, line 2, column 4: the byte 0xE9"), std::string::npos);
}

TEST_F(TemplateFolder, WhatEditorsAndOtherSystemsLeaveIsNoTemplate) {
  write("._mail.html", "\0\5\x16\7"), write("mail.html~", "x"), write(".#mail.txt", "x"), write("mail.html", "{{message}}"), write("mail.txt", "{{message}}");
  EXPECT_TRUE(MailTemplates::load(folder_));
}

TEST_F(TemplateFolder, AnUnknownNameListsThoseThatThereAre) {
  write("a.html", "a"), write("a.txt", "a"), write("b.html", "b"), write("b.txt", "b");
  write("secret.tmpl", "no template");
  auto templates = MailTemplates::load(folder_).value();
  for (auto name : {"c", "../a", "secret", "a.html", "/etc/passwd", "A"}) {
    const auto refused = templates.render(with_data(name, ""));
    ASSERT_FALSE(refused) << name;
    EXPECT_EQ(refused.error().kind, core::ErrorKind::invalid_argument);
    EXPECT_EQ(refused.error().message, "there is no such template here; there are: a, b, mail");
  }
}

TEST_F(TemplateFolder, HalfAPairAndAStrangeNameAreReportedAtTheStart) {
  write("welcome.html", "x");
  EXPECT_NE(problem().find("/welcome.txt can't be read"), std::string::npos);
  write("welcome.txt", "x");
  write("two words.txt", "x");
  EXPECT_NE(problem().find("two words.txt can't be a template's name"), std::string::npos);
}

TEST_F(TemplateFolder, DataThatATemplateCanNotShowIsNamed) {
  write("t.html", "x{{#a}}{{#b}}{{#c}}{{big}}{{/c}}{{/b}}{{/a}}"), write("t.txt", "x");
  auto templates = MailTemplates::load(folder_).value();
  const auto wrong = [&](std::string data) {
    const auto refused = templates.render(with_data("t", data));
    EXPECT_FALSE(refused) << data.substr(0, 100);
    EXPECT_EQ(bool(check_template_data(data)), data.find("big") != std::string::npos);
    return refused ? std::string() : refused.error().message;
  };
  EXPECT_EQ(wrong("[1]"), "data must be a JSON object with the template's values");
  EXPECT_EQ(wrong(R"({"a b":1})"), "data: 'a b' is not a valid template variable name: use letters, digits and _");
  EXPECT_EQ(wrong(R"({"a":[[1]]})"), "data: a must not contain arrays: use objects");
  EXPECT_EQ(wrong(R"({"a":{"a":{"a":{"a":{"a":1}}}}})"), "data must be at most 4 objects deep");
  EXPECT_EQ(wrong(R"({"a":"\u0000"})"), "data: a must not contain a NUL character");
  std::string many = "1";
  for (std::size_t i = 0; i < kMaxTemplateValues; ++i) many += ",1";
  EXPECT_EQ(wrong("{\"a\":[" + many + "]}"), "data must contain at most 1000 values");
  // 300 in 300 in 300 sections of 1 KiB: bounded, not tried.
  std::string some = "{}";
  for (int i = 1; i < 300; ++i) some += ",{}";
  EXPECT_NE(wrong("{\"a\":[" + some + "],\"b\":[" + some + "],\"c\":[1],\"big\":\"" + std::string(1024, 'x') + "\"}").find("bytes once its template is filled"), std::string::npos);
}

TEST_F(TemplateFolder, OptionsReportIt) {
  MailOptions options;
  EXPECT_TRUE(options.validate().empty());
  options.templates_dir = folder_ + "/missing";
  options.from_address = "nobody";
  options.from_name = "a\r\nb";
  options.domain = "exa mple";
  std::string paths;
  for (auto& problem : options.validate()) paths += problem.path + " ";
  EXPECT_EQ(paths, "from_address from_name domain templates_dir ");
}

}  // namespace
}  // namespace flexi::services::mail
