#pragma once
#include "duckdb/planner/expression.hpp"

namespace lbx {

// Gives each LIKE whose pattern has become a constant the form in which that constant would have been bound.
void UsePlainLikes(duckdb::ClientContext &context, duckdb::unique_ptr<duckdb::Expression> &expression);

} // namespace lbx
