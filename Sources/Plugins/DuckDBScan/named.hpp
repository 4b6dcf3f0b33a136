// What a statement asks for by name, which its user must be allowed to read: relations in its text and in the functions
// that it calls, but not those behind a view. The binder's own lookups tell it, so no way to spell a name is missed.
#pragma once
#include "engine.hpp" // before any of DuckDB's headers

#include "duckdb/catalog/entry_lookup_info.hpp"
#include "duckdb/parser/query_node.hpp"

namespace lbx {

// A lookup of our own, which does not count.
duckdb::EntryLookupInfo UnnamedLookup(const string &relation);
// Makes the lookups for a view's relations such ones. `scope` says whose row policies apply to them (row_policies.hpp).
void MarkBehindView(duckdb::QueryNode &query, idx_t scope = 0);
idx_t ScopeOf(const duckdb::EntryLookupInfo &lookup);
idx_t ScopeOf(const duckdb::TableFunction &scan);
bool IsBehindView(const duckdb::TableFunction &scan);
void NoteLookup(ClientContext &context, const duckdb::EntryLookupInfo &lookup, const string &schema,
                const string &relation);
// Has a scan remember whether the lookup that found its relation was such a one. Right after that lookup.
void MarkScan(duckdb::TableFunction &scan);
// A column that a statement reads of a dataset, also behind a view; an empty one for the scan itself.
void NoteScan(ClientContext &context, const duckdb::TableFunction &scan, const string &schema, const string &relation,
              const string &column);

} // namespace lbx
