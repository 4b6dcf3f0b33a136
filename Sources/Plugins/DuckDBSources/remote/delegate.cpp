// Cuts out of a plan what another engine can run. It works before DuckDB's optimiser, whose rewrites have no SQL, and borrows two of its passes.
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBPostgres/passes/aggregate_outputs.hpp"
#include "lbx_remote.h"
#include "remote.hpp"

#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/function/function_binder.hpp"
#include "duckdb/main/extension/extension_loader.hpp"
#include "duckdb/optimizer/column_binding_replacer.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/optimizer/remove_unused_columns.hpp"
#include "duckdb/parser/parser.hpp"

namespace lbx::remote {

struct Reader final : public ClientContextState {
	lbx_remote_read read = nullptr;
	void *context = nullptr;
};

class Delegation {
public:
	Delegation(OptimizerExtensionInput &input, const Reader &reader) : context(input.context), optimizer(input.optimizer), reader(reader) {}

	void Run(unique_ptr<LogicalOperator> &plan) {
		only_explains = plan->type == LogicalOperatorType::LOGICAL_EXPLAIN && plan->Cast<LogicalExplain>().explain_type != ExplainType::EXPLAIN_ANALYZE;
		SplitAverages(*plan);
		PushFiltersKeepingMarks(optimizer, plan);
		RemoveUnusedColumns(optimizer).VisitOperator(*plan);
		plan->ResolveOperatorTypes();
		Visit(plan);
		replacer.VisitOperator(*plan);
	}

private:
	// PostgreSQL's average has digits that no other engine gives: avg(x) => sum(x)::numeric / count(x).
	void SplitAverages(LogicalOperator &plan) {
		for (auto &child : plan.children) {
			SplitAverages(*child);
		}
		auto aggregate = AggregateBelow(plan);
		for (idx_t place = 0; aggregate && place < aggregate->expressions.size(); place++) {
			auto &calls = aggregate->expressions;
			auto &call = calls[place]->Cast<BoundAggregateExpression>();
			if (call.function.name != "avg" || !IsOpen(call.return_type) || call.children.size() != 1 ||
			    !call.children[0]->return_type.IsNumeric() || call.IsVolatile()) {
				continue;
			}
			calls.push_back(Sibling(call, "count"));
			calls[place] = Sibling(call, "sum");
			auto numeric = [&](idx_t column) {
				ColumnBinding binding(aggregate->aggregate_index, column);
				return CastTo(context, make_uniq<BoundColumnRefExpression>(calls[column]->return_type, binding),
				              OpenType());
			};
			auto quotient = OwnCall(context, OPEN_PREFIX + "/", Arguments(numeric(place), numeric(calls.size() - 1)));
			ReplaceOutput(plan, ColumnBinding(aggregate->aggregate_index, place), *quotient);
		}
	}

	// Another of DuckDB's aggregates over the same values.
	Bound Sibling(const BoundAggregateExpression &call, const string &name) {
		auto &entry = Catalog::GetEntry<AggregateFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
		auto function = entry.functions.GetFunctionByArguments(context, {call.children[0]->return_type});
		return FunctionBinder(context).BindAggregateFunction(
			function, Arguments(call.children[0]->Copy()), call.filter ? call.filter->Copy() : nullptr, call.aggr_type);
	}

	static bool Succeeds(const std::function<void()> &body) {
		try {
			body();
			return true;
		} catch (Unsaid) {
			return false;
		}
	}

	void Visit(unique_ptr<LogicalOperator> &plan) {
		if (Query query; Succeeds([&] { query = Write(context, *plan); }) && !query.multiplies) {
			return Replace(plan, query, "");
		}
		if (plan->type == LogicalOperatorType::LOGICAL_LIMIT && Succeeds([&] { Limit(plan->Cast<LogicalLimit>()); })) {
			return;
		}
		if (plan->type == LogicalOperatorType::LOGICAL_FILTER && Succeeds([&] { Filter(*plan); })) {
			return;
		}
		for (auto &child : plan->children) {
			Visit(child);
		}
	}

	// Sends the conditions that can be sent. All are checked here again.
	void Filter(LogicalOperator &filter) {
		auto query = Write(context, *filter.children[0]);
		Require(!query.multiplies);
		string tail = " WHERE true";
		for (auto &condition : filter.expressions) {
			Succeeds([&] { tail += " AND " + Writer(context, query.dialect).Text(*condition); });
		}
		Replace(filter.children[0], query, tail);
	}

	// The engine chooses the rows. They are sorted here again, since an answer in pages keeps no order.
	void Limit(LogicalLimit &limit) {
		bool skips = limit.offset_val.Type() != LimitNodeType::UNSET;
		Require(limit.limit_val.Type() == LimitNodeType::CONSTANT_VALUE && (!skips || limit.offset_val.Type() == LimitNodeType::CONSTANT_VALUE));
		auto rows = limit.limit_val.GetConstantValue() + (skips ? limit.offset_val.GetConstantValue() : 0);
		Require(rows <= INT32_MAX);
		auto order = limit.children[0]->type == LogicalOperatorType::LOGICAL_ORDER_BY ? &limit.children[0]->Cast<LogicalOrder>() : nullptr;
		auto &input = order ? order->children[0] : limit.children[0];
		auto query = Write(context, *input);
		string tail;
		for (idx_t place = 0; order && place < order->orders.size(); place++) {
			auto &by = order->orders[place];
			auto key = Writer(context, query.dialect).Key(*by.expression);
			tail += (place == 0 ? " ORDER BY " : ", ") + key + (by.null_order == OrderByNullType::NULLS_FIRST ? " IS NOT NULL, " : " IS NULL, ") + key +
			        (by.type == OrderType::DESCENDING ? " DESC" : "");
		}
		Replace(input, query, tail + " LIMIT " + std::to_string(rows));
	}

	void Replace(unique_ptr<LogicalOperator> &plan, Query query, const string &tail) {
		auto bindings = plan->GetColumnBindings();
		vector<string> cells, types;
		for (auto &binding : bindings) {
			types.push_back(plan->types[cells.size()].ToString());
			cells.push_back(Name(binding) + " AS c" + std::to_string(cells.size()));
		}
		query.sql = "SELECT " + StringUtil::Join(cells, ", ") + " FROM (" + query.sql + ") t" + tail;
		Parser parser;
		parser.ParseQuery(only_explains ? StandIn(query, types) : Answer(query, types));
		plan = Binder::CreateBinder(context, &optimizer.binder, BinderType::VIEW_BINDER)->Bind(*parser.statements[0]).plan;
		auto answered = plan->GetColumnBindings();
		for (idx_t place = 0; place < bindings.size(); place++) {
			replacer.replacement_bindings.emplace_back(bindings[place], answered[place]);
		}
	}

	static string StandIn(const Query &query, const vector<string> &types) {
		auto quoted = [](const string &text) { return Value(text).ToSQLString(); };
		return StringUtil::Format("FROM %s(%s, '', %s, [%s])", FUNCTION_NAME, quoted(query.engine), quoted(query.sql),
		                          StringUtil::Join(types, types.size(), ", ", quoted));
	}

	string Answer(const Query &query, const vector<string> &types) const {
		vector<const char *> names;
		for (auto &type : types) {
			names.push_back(type.c_str());
		}
		std::unique_ptr<char, void (*)(void *)> sql(reader.read(reader.context, query.engine.c_str(), query.sql.c_str(), names.data(), names.size()), free);
		if (!sql) {
			throw IOException("catalog %s gave no answer", query.engine);
		}
		return sql.get();
	}

	ClientContext &context;
	Optimizer &optimizer;
	const Reader &reader;
	ColumnBindingReplacer replacer;
	bool only_explains = false;
};

static unique_ptr<FunctionData> BindTable(ClientContext &context, TableFunctionBindInput &input, vector<LogicalType> &types, vector<string> &names) {
	// Parameters are constants by the time it is run. The optimizer's copy of a scan has no binder.
	if (input.binder) {
		input.binder->SetAlwaysRequireRebind();
	}
	auto table = make_uniq<Table>();
	table->query = {input.inputs[0].ToString(), input.inputs[1].ToString(), input.inputs[2].ToString()};
	for (auto &type : ListValue::GetChildren(input.inputs[3])) {
		names.push_back("c" + std::to_string(names.size()));
		types.push_back(TransformStringToLogicalType(type.ToString(), context));
	}
	return std::move(table);
}

static void Install(ClientContext &context) {
	TableFunction function(
		FUNCTION_NAME, {LogicalType::VARCHAR, LogicalType::VARCHAR, LogicalType::VARCHAR, LogicalType::LIST(LogicalType::VARCHAR)},
		[](ClientContext &, TableFunctionInput &, DataChunk &) { throw InvalidInputException("a table of another engine is read without a way to it"); }, BindTable);
	function.projection_pushdown = true;
	function.to_string = [](TableFunctionToStringInput &input) {
		auto &query = input.bind_data->Cast<Table>().query;
		InsertionOrderPreservingMap<string> result;
		result["Stage"] = "at catalog " + query.engine + ": " + query.sql;
		return result;
	};
	ExtensionLoader(*context.db, "leibrix").RegisterFunction(function);
	OptimizerExtension extension;
	extension.pre_optimize_function = [](OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
		if (auto reader = input.context.registered_state->Get<Reader>(FUNCTION_NAME); reader && reader->read) {
			ExpandLongLists(*plan);
			Delegation(input, *reader).Run(plan);
		}
	};
	OptimizerExtension::Register(DBConfig::GetConfig(context), std::move(extension));
}

} // namespace lbx::remote

void lbx_remote_install(duckdb_connection connection) {
	lbx::remote::Install(*reinterpret_cast<duckdb::Connection *>(connection)->context);
}

void lbx_remote_set(duckdb_connection connection, lbx_remote_read read, void *context) {
	auto &client = *reinterpret_cast<duckdb::Connection *>(connection)->context;
	auto reader = client.registered_state->GetOrCreate<lbx::remote::Reader>(lbx::remote::FUNCTION_NAME);
	// Once unused columns were removed, these passes go wrong: for EXISTS with an inequality, and a lateral unnest.
	using Rules = std::set<duckdb::OptimizerType>;
	lbx::SkipOptimizerRules(
		client, read ? Rules{duckdb::OptimizerType::DELIMINATOR, duckdb::OptimizerType::UNNEST_REWRITER} : Rules());
	reader->read = read;
	reader->context = context;
}
