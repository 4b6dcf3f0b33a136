// A connection's policies come by lbx_connection_add_policy. A dataset's entry is its condition. An entry for a table
// or view has a first line that says what it is for:
//
//   -- scope N     the condition for lookups in scope N. Scope 0 is the session's user, the others are owners of views.
//   -- target      the condition for the statement's own scans that give row ids, in the place of scope 0's
//   -- owner N     the view's query is in scope N
//   -- partition   the view's query is in the scope of whoever names the view
//   -- guard       for no relation: the statement's own subqueries hide rows, so every scan counts as restricted
//
// An empty condition refuses the statement. What a restricted user is trusted with comes by lbx_connection_set_trust.
#pragma once

#include "Plugins/DuckDBScan/scan.hpp"

namespace lbx {

// Whether the connection sees only some rows of the scan. Nothing that CanThrow() may then run beside or below the
// policy's filter.
bool HasRowPolicy(duckdb::ClientContext &context, const ScanBindData &scan);
bool HasAnyRowPolicy(ClientContext &context);
// Whether the statement's own filters hide rows as a policy would, as a published page's locked columns do.
bool HasLockedFilters(ClientContext &context);
bool HasTrustedSQL(ClientContext &context);
// The table indexes inside the trusted views, in the statement that was bound last.
duckdb::unordered_set<idx_t> TakeTrustedTables(ClientContext &context);
// Whether that is the index of the keys, or of the measures, of a published aggregate in that statement.
bool IsPublished(ClientContext &context, idx_t table);
// How many different relations or views among these schemas and names have one.
idx_t CountRestricted(ClientContext &context, const vector<std::pair<string, string>> &relations);

} // namespace lbx
