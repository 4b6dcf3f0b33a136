#pragma once
#include "Plugins/DuckDBScan/dependencies.hpp"

#include "duckdb/parser/query_node.hpp"

namespace lbx {

// For audits. Whether each relation that `query` names without a schema depends on every schema that was searched for
// it, including those where it was not found: a namesake that is created there must end the plan.
bool HasNotedSearchPath(ClientContext &context, duckdb::QueryNode &query, const Dependencies &dependencies,
                        const CatalogState &state);

} // namespace lbx
