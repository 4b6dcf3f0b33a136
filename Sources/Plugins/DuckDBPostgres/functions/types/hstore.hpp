#pragma once
#include "../json/json.hpp"

namespace lbx {

LogicalType HstoreType();
// An object of texts and nulls. Throws for a text that is no hstore.
Json ReadHstore(std::string_view text);

} // namespace lbx
