// How a layer above follows `lbx_prepare`, to keep what parsing and binding have made of a statement.
#pragma once
#include "Plugins/DuckDBScan/dependencies.hpp"
#include "dialect.hpp"

#include "duckdb/main/connection.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/planner/binder.hpp"

namespace lbx {

// Of one call. A statement that must be read in another way goes through the steps again, from Parsed on.
class PreparationObserver {
public:
	virtual ~PreparationObserver() = default;

	// The statement without these steps, or its error. Null if it must take them.
	virtual unique_ptr<duckdb::PreparedStatement> Reuse() = 0;
	virtual void Parsed(duckdb::SQLStatement &statement) = 0;
	virtual void Translated(duckdb::SQLStatement &statement, bool is_postgres, CautiousReading reading) = 0;
	// Before any pass. It may replace the plan.
	virtual void Bound(duckdb::Binder &binder, duckdb::BoundStatement &statement) = 0;
	virtual void Planned(duckdb::PreparedStatement &planned) = 0;
	// It has changed the statement so that an error could have a wrong position.
	virtual bool HasMovedPositions() const = 0;
};

// Set by AccelerationPlanner when the program loads. It returns null for a statement that it does not follow.
extern unique_ptr<PreparationObserver> (*observe_preparation)(duckdb::Connection &connection, const char *sql);

// install.cpp
unique_ptr<duckdb::PreparedStatement> PrepareTranslated(duckdb::Connection &connection,
                                                        unique_ptr<duckdb::SQLStatement> statement, bool is_postgres,
                                                        CautiousReading reading, PreparationObserver *observer);

// For a caller that binds by itself. Null ends it.
void ObserveNextBind(ClientContext &context, PreparationObserver *observer);

// The binder of a call that asks for the transaction's time only when it is computed, unlike localtimestamp.
// While an observer has marked the statement, it hides the clock: the call is volatile, so DuckDB's binder does not
// compute it. That observer must undo this.
unique_ptr<duckdb::FunctionData> BindLateClock(ClientContext &context, duckdb::ScalarFunction &function,
                                               vector<unique_ptr<duckdb::Expression>> &arguments);

// passes/row_policies.cpp. All that a bind with these lookups has read of the connection's policies. Only views are
// filtered while they are bound; scans get their policies from a pass.
string PoliciesOfViews(ClientContext &context, const Dependencies &dependencies);

} // namespace lbx
