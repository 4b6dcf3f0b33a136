// The C interface of lbx_dialect.h. No C++ exception leaves this file.
#include "dialect.hpp"
#include "functions/functions.hpp"
#include "functions/long_calls.hpp"
#include "functions/text/collation_keys.hpp"
#include "functions/text/like.hpp"
#include "functions/text/wildcards.hpp"
#include "functions/time/zone_shifts.hpp"
#include "functions/time/zoned_steps.hpp"
#include "functions/types/array_searches.hpp"
#include "functions/types/points.hpp"
#include "functions/types/tuple_ids.hpp"
#include "passes/passes.hpp"
#include "rewrites/shapes.hpp"
#include "Plugins/DuckDBScan/growth.hpp"
#include "Plugins/DuckDBScan/replay.hpp"

#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/function/scalar_macro_function.hpp"
#include "duckdb/function/table_macro_function.hpp"
#include "duckdb/parser/parsed_data/create_macro_info.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/statement/create_statement.hpp"
#include "duckdb/parser/statement/drop_statement.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/planner_extension.hpp"

using namespace lbx;
using namespace duckdb;

static void AddAll(ClientContext &context, Functions &functions) {
	BoundWildcards(context);
	SpeedUpCaseFolding(context);
	SpeedUpZones(context);
	SpeedUpArraySearches(context);
	AddConstants(functions);
	AddArithmetic(context, functions);
	AddDivision(functions);
	AddOrders(context, functions);
	AddCollationKeys(functions);
	AddIntervalChoices(functions);
	AddSeries(functions);
	AddSubscripts(functions);
	AddWholeRows(functions);
	AddNumbers(functions);
	AddNumberCasts(context);
	AddAggregates(functions);
	AddOpenCasts(context);
	AddOpenKeys(context, functions);
	AddTerms(functions);
	AddOpenOperators(functions);
	AddOpenFunctions(functions);
	AddOpenCalls(functions);
	AddOwnScales(functions);
	AddOpenAggregates(functions);
	AddVariance(functions);
	AddRegressions(functions);
	AddNetworks(context, functions);
	AddTupleIds(context, functions);
	AddPoints(context, functions);
	AddHstore(context, functions);
	AddCitext(context, functions);
	AddTrigrams(functions);
	AddRangeTypes(context, functions);
	AddRanges(context, functions);
	AddSearch(context, functions);
	AddText(context, functions);
	AddUnicode(functions);
	AddPatterns(functions);
	AddDates(functions);
	AddFields(functions);
	AddTimeBuckets(functions);
	AddBins(functions);
	AddLeniencies(functions);
	AddRowPolicies(functions);
	AddMoments(context, functions);
	AddAngles(functions);
	AddDigests(functions);
	AddRounding(context, functions);
	AddBytes(functions);
	AddBits(functions);
	AddHashes(functions);
	AddTruncation(context, functions);
	AddMomentCasts(context);
	AddJsonbType(context, Catalog::GetSystemCatalog(context));
	AddTypes(context, Catalog::GetSystemCatalog(context));
	AddByteaCast(context);
	AddReadings(context);
	AddArrays(context, functions);
	AddLongLists(functions);
	AddConcatenation(context, functions);
	AddJsonPaths(functions);
	AddJsonRecords(functions);
	AddJsonb(functions);
	AddValues(functions);
	AddJsonPath(functions);
	AddCopyBarrier(functions);
}

char *lbx_dialect_install(duckdb_connection connection) {
	auto error = InTransaction(connection, [&](ClientContext &context, Catalog &catalog) {
		Functions functions;
		AddAll(context, functions);
		RegisterPasses(context);
		functions.Install(context, catalog);
		StepByLocalTime(context);
		LimitGrowth(context);
		ReplayVolatile(context);
	});
	return error ? error : InTransaction(connection, LimitLongCalls);
}

// An expression is read as the list of a query.
static void TranslateAlone(ClientContext &context, unique_ptr<ParsedExpression> &expression) {
	SelectNode node;
	node.select_list.push_back(std::move(expression));
	node.from_table = make_uniq<EmptyTableRef>();
	Translate(node, true, &context);
	expression = std::move(node.select_list[0]);
	expression->ClearAlias();
}

static void TranslateMacro(ClientContext &context, CreateMacroInfo &info) {
	for (auto &macro : info.macros) {
		for (auto &type : macro->types) {
			Binder::CreateBinder(context)->BindLogicalType(type);
		}
		for (auto &entry : macro->default_parameters) {
			TranslateAlone(context, entry.second);
		}
		if (macro->type == MacroType::TABLE_MACRO) {
			Translate(*macro->Cast<TableMacroFunction>().query_node, true, &context);
		} else {
			TranslateAlone(context, macro->Cast<ScalarMacroFunction>().expression);
		}
	}
	MarkMacroPlaces(info);
}

char *lbx_dialect_macro(duckdb_connection connection, const char *statement) {
	return InTransaction(connection, [&](ClientContext &context, Catalog &) {
		Parser parser(context.GetParserOptions());
		parser.ParseQuery(statement);
		auto &parsed = *parser.statements.at(0);
		if (parsed.type == StatementType::DROP_STATEMENT) {
			auto &info = *parsed.Cast<DropStatement>().info;
			return Drafts::Define(context, info.type, info.name, nullptr);
		}
		auto &info = parsed.Cast<CreateStatement>().info->Cast<CreateMacroInfo>();
		context.ClearInterrupt();
		TranslateMacro(context, info);
		Drafts::Define(context, info.type, info.name, info.Copy());
	});
}

void lbx_connection_set_dialect(duckdb_connection connection, lbx_dialect dialect, lbx_day_order order) {
	auto state = DialectState::Of(*reinterpret_cast<Connection *>(connection)->context);
	state->dialect = dialect;
	state->order = order;
}

void lbx_connection_set_likeness(duckdb_connection connection, double whole, double word, double strict_word) {
	DialectState::Of(*reinterpret_cast<Connection *>(connection)->context)->likeness = {whole, word, strict_word};
}

void lbx_connection_set_moment(duckdb_connection connection, int64_t micros) {
	ConnectionState::Of(*reinterpret_cast<Connection *>(connection)->context)->moment = micros;
}

// The reading follows the statement's text as a zero byte, which no text has, and one byte of flags.
void CautiousReading::StoreIn(SQLStatement &statement) const {
	if (char flags = char(widens | guards_branches << 1 | guards_correlations << 2)) {
		statement.query += {'\0', flags};
	}
}

CautiousReading CautiousReading::Of(const SQLStatement &statement) {
	auto &text = statement.query;
	char flags = text.size() >= 2 && text.end()[-2] == '\0' ? text.back() : 0;
	return {bool(flags & 1), bool(flags & 2), bool(flags & 4)};
}

// Plans a parsed statement. Whoever cannot read it in its dialect throws: it must not be read in another one instead.
static unique_ptr<PreparedStatement> Planned(Connection &connection, DialectState &state,
                                             unique_ptr<SQLStatement> statement, CautiousReading reading,
                                             bool hides_statistics = false) {
	bool is_postgres = false;
	state.loses_digits = state.has_guarded = false;
	state.connection->viewed = nullptr;
	auto translate = [&]() {
		is_postgres = Translate(*connection.context, *statement, state.dialect, state.order);
		state.has_guarded = is_postgres && QueryOf(*statement) && reading.guards_branches &&
		                    GuardSubqueries(*connection.context, *QueryOf(*statement));
	};
	// An interrupt of the statement before is still set if that left its result open. DuckDB clears it only when it
	// binds, and whoever stops this statement interrupts again.
	connection.context->ClearInterrupt();
	connection.context->RunFunctionInTransaction(translate, false);
	reading.widens &= is_postgres && QueryOf(*statement);
	if (reading.widens) {
		WidenDecimals(*QueryOf(*statement));
	}
	state.connection->hides_statistics = hides_statistics;
	state.loses_digits = false;
	state.prepares_postgres = is_postgres;
	state.prepared_reading = reading;
	auto planned = connection.Prepare(std::move(statement));
	state.prepares_postgres.reset();
	state.prepared_reading.reset();
	state.connection->hides_statistics = false;
	if (planned->HasError()) {
		return planned;
	}
	// A statement that waits for its parameters' types has not been looked at yet.
	if (reading.guards_correlations && !state.has_guarded && planned->data->properties.bound_all_parameters) {
		return make_uniq<PreparedStatement>(
			ErrorData(ExceptionType::NOT_IMPLEMENTED, "the statement has no other reading"));
	}
	reading.StoreIn(*planned->data->unbound_statement);
	// The engine notes the catalogs of tables alone: a plan over a view that reads none would outlive the view.
	if (state.connection->viewed) {
		connection.context->RunFunctionInTransaction(
			[&]() { planned->data->properties.RegisterDBRead(*state.connection->viewed, *connection.context); }, false);
	}
	return planned;
}

RebindQueryInfo DialectState::OnPlanningError(ClientContext &, SQLStatement &statement, ErrorData &error) {
	auto query = std::exchange(loses_digits, false) ? QueryOf(statement) : nullptr;
	if (query) {
		WidenDecimals(*query);
	}
	bound_reading.widens |= bool(query);
	connection->hides_statistics = error.Type() == ExceptionType::INTERNAL;
	return query || connection->hides_statistics ? RebindQueryInfo::ATTEMPT_TO_REBIND : RebindQueryInfo::DO_NOT_REBIND;
}

static unique_ptr<PreparedStatement> Refusal(const std::exception &error) {
	ErrorData refusal(error);
	refusal.ConvertErrorToJSON();
	return make_uniq<PreparedStatement>(std::move(refusal));
}

static duckdb_state HandOver(unique_ptr<PreparedStatement> planned, duckdb_prepared_statement *statement) {
	auto wrapper = make_uniq<PreparedStatementWrapper>();
	wrapper->statement = std::move(planned);
	// The C interface asks for parameters 1 to n, while the text's numbers may have gaps.
	std::map<idx_t, string> names;
	for (auto &[name, number] : wrapper->statement->named_param_map) {
		names[number] = name;
	}
	idx_t index = 0;
	for (auto &entry : names) {
		wrapper->param_index_to_name[++index] = entry.second;
	}
	bool has_failed = wrapper->statement->HasError();
	*statement = reinterpret_cast<duckdb_prepared_statement>(wrapper.release());
	return has_failed ? DuckDBError : DuckDBSuccess;
}

duckdb_state lbx_prepare(duckdb_connection connection, const char *sql, lbx_replan_options replan,
                         duckdb_prepared_statement *statement) {
	auto &own = *reinterpret_cast<Connection *>(connection);
	auto state = DialectState::Of(*own.context);
	vector<unique_ptr<SQLStatement>> statements;
	try {
		if (state->dialect != LBX_DIALECT_NONE) {
			statements = own.ExtractStatements(sql);
		}
	} catch (const NotImplementedException &error) {
		return HandOver(Refusal(error), statement);
	} catch (const std::exception &) {
		// What cannot be parsed is told by the engine itself, below.
	}
	if (statements.size() != 1) {
		return duckdb_prepare(connection, sql, statement);
	}
	unique_ptr<PreparedStatement> planned;
	try {
		CautiousReading reading{replan.widens, replan.guards, replan.guards};
		auto parsed_again = [&] { return std::move(own.ExtractStatements(sql)[0]); };
		planned = Planned(own, *state, std::move(statements[0]), reading);
		// A branch's condition may be one that no subquery can repeat, such as a window function.
		if (planned->HasError() && state->has_guarded && !state->loses_digits) {
			reading.guards_branches = false;
			planned = Planned(own, *state, parsed_again(), reading);
		}
		if (state->loses_digits && !reading.widens) {
			reading.widens = true;
			planned = Planned(own, *state, parsed_again(), reading);
		}
		if (planned->HasError() && planned->GetErrorObject().Type() == ExceptionType::INTERNAL) {
			planned = Planned(own, *state, parsed_again(), reading, true);
		}
	} catch (const InterruptException &error) {
		planned = Refusal(error);
	} catch (const TooComplex &error) {
		planned = Refusal(error);
	} catch (const std::exception &error) {
		// The engine has the better words for what is wrong, if it finds it, too.
		if (duckdb_prepare(connection, sql, statement) == DuckDBError) {
			return DuckDBError;
		}
		duckdb_destroy_prepare(statement);
		planned = Refusal(error);
	}
	return HandOver(std::move(planned), statement);
}
