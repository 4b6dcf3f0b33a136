#pragma once
#include "Plugins/DuckDBScan/catalog.hpp"
#include "dialect.hpp"

namespace lbx {

// A view, read in the dialect that its own query asks for.
class ViewEntry final : public StoredView {
public:
	ViewEntry(RelationCatalog &catalog, RelationSchema &schema, duckdb::CreateViewInfo &info);

	// Finds out the dialect, which is another one when a dataset takes a table's place. Whenever the view is looked up.
	void Settle(ClientContext &context) override;
	// Filtered by its own policies, and reading with those of its owner (row_policies.cpp).
	StoredView &Secured(ClientContext &context, RelationTransaction &transaction, idx_t scope) override;
	DatasetTraits Traits() const;
	const duckdb::SelectStatement &GetQuery() override;
	// The same view for another query, which is translated already.
	shared_ptr<ViewEntry> WithQuery(unique_ptr<duckdb::SelectStatement> other);

private:
	void AddLeniencies(ClientContext &context);
	void FollowReading(ClientContext &context);

	// In DuckDB's dialect and in PostgreSQL's. Made when the view is first looked up: what a call means depends on the
	// functions and schemas that there are.
	unique_ptr<duckdb::SelectStatement> translated[2];
	// The same after rewrites/leniencies.cpp, where that applies.
	unique_ptr<duckdb::SelectStatement> lenient[2];
	std::atomic<bool> is_lenient[2] = {false, false};
	// For a statement that runs again, by whether its reading widens and whether it guards branches.
	unique_ptr<duckdb::SelectStatement> cautious[2][2];
	bool has_branch_subqueries = false;
	std::mutex translating;
	std::atomic<bool> is_translated{false};
	std::atomic<bool> is_postgres{false};
	std::atomic<bool> reads_duckdb_dialect{false};
	std::atomic<bool> reads_other_precision{false};
};

} // namespace lbx
