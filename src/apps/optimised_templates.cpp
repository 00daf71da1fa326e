// SPDX-License-Identifier: Apache-2.0
// An unoptimised program spends two fifths of its time in these templates. The quick build compiles them here with
// optimisation, and links this file first, because the linker keeps the first copy of a template's function.

#include <map>
#include <string>
#include <string_view>
#include <vector>

template class std::basic_string<char>;
template class std::basic_string_view<char>;
template class std::vector<std::string>;
template class std::vector<std::string_view>;
template class std::map<std::string, std::string>;
template std::string::basic_string(const char*, const std::allocator<char>&);
template std::string::basic_string(const std::string_view&, const std::allocator<char>&);
template bool std::operator==(const std::string&, const char*);
template bool std::operator==(std::string_view, std::string_view) noexcept;
template std::string std::operator+(const std::string&, const std::string&);
template std::string std::operator+(const std::string&, const char*);
template std::string std::operator+(const char*, const std::string&);
template std::string std::operator+(std::string&&, const char*);
template std::string std::operator+(std::string&&, const std::string&);
template std::string std::operator+(std::string&&, std::string&&);
