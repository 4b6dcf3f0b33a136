// One tree, two meanings. DuckDB's parser makes the tree; in PostgreSQL's dialect each call of a function that has
// another meaning there is directed to the function of that name in pg_catalog, and unnamed columns get PostgreSQL's
// names.
//
// What a statement reads decides (LBX_DIALECT_AUTO): one that reads a dataset of DuckDB's dialect has DuckDB's meaning.
// A view is read in the dialect that its own query asks for, whoever reads it.
#pragma once
#include "Plugins/DuckDBScan/connection.hpp"
#include "lbx_dialect.h"

#include "duckdb/catalog/catalog_entry/macro_catalog_entry.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/parser/parsed_data/create_macro_info.hpp"
#include "duckdb/parser/query_node.hpp"
#include "duckdb/parser/sql_statement.hpp"

#include <array>
#include <optional>

namespace lbx {

// Slower ways to plan a statement that has failed or would round. Views and macros follow them too.
struct CautiousReading {
	// Decimals are computed as numerics without a precision.
	bool widens = false;
	// A subquery in a branch runs only for the rows that get there (guards.cpp).
	bool guards_branches = false;
	// A correlated subquery computes only the rows that an outer row asks for (correlation_first.cpp).
	bool guards_correlations = false;

	// A prepared statement carries its reading, since DuckDB binds it again for parameters and after any DDL.
	void StoreIn(duckdb::SQLStatement &statement) const;
	static CautiousReading Of(const duckdb::SQLStatement &statement);
};

class DialectState final : public duckdb::ClientContextState {
public:
	explicit DialectState(shared_ptr<ConnectionState> connection) : connection(std::move(connection)) {}

	const shared_ptr<ConnectionState> connection;
	lbx_dialect dialect = LBX_DIALECT_NONE;
	lbx_day_order order = LBX_MONTH_FIRST;
	// From which similarity on %, <% and <<% of texts are true.
	std::array<double, 3> likeness = {0.3, 0.6, 0.5};
	// What `lbx_prepare` has decided for the statement that it binds.
	std::optional<bool> prepares_postgres;
	// Set when a plan was refused because it would round numbers that meet (lost_digits.cpp).
	bool loses_digits = false;
	// Set while `lbx_prepare` binds.
	std::optional<CautiousReading> prepared_reading;
	// Set when a reading's guards have found a subquery to work on.
	bool has_guarded = false;

	// That of the statement which is being bound.
	CautiousReading Reading() const { return prepared_reading.value_or(bound_reading); }

	static shared_ptr<DialectState> Of(ClientContext &context);
	// Whether the statement that is being bound or run has PostgreSQL's meaning. On any of its threads.
	bool IsPostgres(ClientContext &context);

	// For as long as it lives, the statement is being bound. It is looked at only if somebody asks.
	class Binding {
	public:
		Binding(DialectState &state, duckdb::SQLStatement *statement) : state(state) { state.SetBound(statement); }
		~Binding() { state.SetBound(nullptr); }

	private:
		DialectState &state;
	};
	// The engine binds a statement anew for its parameters.
	duckdb::RebindQueryInfo OnExecutePrepared(ClientContext &, duckdb::PreparedStatementCallbackInfo &info, duckdb::RebindQueryInfo) override {
		SetBound(info.prepared_statement.unbound_statement.get());
		loses_digits = false;
		return duckdb::RebindQueryInfo::DO_NOT_REBIND;
	}
	// Only with its parameters may it show that it must be planned once more.
	bool CanRequestRebind() override { return bound && dialect != LBX_DIALECT_NONE; }
	duckdb::RebindQueryInfo OnPlanningError(ClientContext &, duckdb::SQLStatement &statement, duckdb::ErrorData &) override;
	void QueryEnd() override {
		if (bound) {
			connection->hides_statistics = false;
		}
		SetBound(nullptr);
	}

private:
	void SetBound(duckdb::SQLStatement *statement) {
		std::lock_guard guard(deciding);
		bound = statement;
		bound_reading = statement ? CautiousReading::Of(*statement) : CautiousReading();
		is_bound_postgres.reset();
	}

	optional_ptr<duckdb::SQLStatement> bound;
	CautiousReading bound_reading;
	// The answer takes lookups in the catalog, which only one thread at a time may make. A view's may ask again.
	std::recursive_mutex deciding;
	std::optional<bool> is_bound_postgres;
};

// Reads a statement in a dialect, and says whether it is PostgreSQL's. Inside a transaction of the context. With `keeps_sets` functions of several
// rows beside a row stay as they were written: for who does not run the query in the engine. Without `is_exact` aggregates give all numbers one scale.
bool Translate(ClientContext &context, duckdb::SQLStatement &statement, lbx_dialect dialect, lbx_day_order order, bool keeps_sets = false, bool is_exact = true);
// What the datasets of a query have, also those behind views.
struct DatasetTraits {
	bool duckdb_dialect = false;
	// Timestamps that are not of microseconds.
	bool other_precision = false;
};
// Inside a transaction of the context.
DatasetTraits TraitsOf(ClientContext &context, duckdb::QueryNode &node);
// Gives every call in a query PostgreSQL's meaning, or takes our spelling of operators back to DuckDB's.
void Translate(duckdb::QueryNode &node, bool is_postgres, optional_ptr<ClientContext> context = nullptr);
// Whether a query in PostgreSQL's dialect would round numbers where they meet others, and the same query without that. Inside a transaction of the context.
bool LosesDigits(ClientContext &context, const duckdb::SelectStatement &query);
void WidenDecimals(duckdb::QueryNode &node);
// Subqueries in branches of CASE, COALESCE, AND and OR run only for the rows that get there. False where there is none.
bool GuardSubqueries(ClientContext &context, duckdb::QueryNode &node);
// The query of a SELECT, an EXPLAIN or a COPY.
optional_ptr<duckdb::QueryNode> QueryOf(duckdb::SQLStatement &statement);
// A macro in schema main, where sessions put theirs: of values or of rows.
optional_ptr<duckdb::MacroCatalogEntry> FindMacro(ClientContext &context, const string &name, duckdb::CatalogType type);

// Before a macro is made: its own calls are no copies of a statement's (effects.cpp).
void MarkMacroPlaces(duckdb::CreateMacroInfo &info);

// Whether pg_catalog has a function of that name that stands before DuckDB's.
bool IsPostgresFunction(const string &name);

} // namespace lbx
