// Every scan of a source gets its conditions through here. DuckDB would hand a reader any filter and leave the
// decision to it. Instead the reader only skips rows, by what conditions.cpp lists, and each condition is evaluated
// above the scan. Nor is a plan simplified, or an aggregate answered, from the bounds that a file states.
#include "gate.hpp"

#include "Plugins/AccelerationBasics/plan/expressions.hpp"
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBPostgres/optimizer/rule_watcher.hpp"
#include "Plugins/DuckDBScan/walks.hpp"
#include "conditions.hpp"

#include "duckdb/common/multi_file/multi_file_function.hpp"
#include "duckdb/optimizer/filter_combiner.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx::scans {

namespace {

Reader ReaderOf(const LogicalGet &scan) {
	static const unordered_map<string, Reader> readers = {
		{"read_parquet", Reader::LAKE},      {"delta_scan", Reader::LAKE},
		{"ducklake_scan", Reader::LAKE},     {"iceberg_scan", Reader::ICEBERG},
		{"postgres_scan", Reader::POSTGRES}, {"postgres_scan_pushdown", Reader::POSTGRES},
		{"mysql_scan", Reader::MYSQL}};
	auto found = readers.find(scan.function.name);
	return found == readers.end() ? Reader::OTHER : found->second;
}

// Temporary tables and resident epochs are no sources.
void EachSourceScan(LogicalOperator &plan, const std::function<void(LogicalGet &)> &visit) {
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_GET && !ScanOf(op) &&
		    op.Cast<LogicalGet>().function.name != "seq_scan") {
			visit(op.Cast<LogicalGet>());
		}
	});
}

void SkipFiles(ClientContext &context, LogicalGet &scan, vector<Bound> &conditions) {
	auto &data = scan.bind_data->Cast<MultiFileBindData>();
	MultiFilePushdownInfo columns(scan);
	if (auto files = data.multi_file_reader->ComplexFilterPushdown(context, *data.file_list, data.file_options, columns,
	                                                               conditions)) {
		data.file_list = std::move(files);
		MultiFileReader::PruneReaders(data, *data.file_list);
	}
}

// It leaves `conditions` as they are, so DuckDB puts them into a filter.
void SendConditions(ClientContext &context, LogicalGet &scan, FunctionData *, vector<Bound> &conditions) {
	auto reader = ReaderOf(scan);
	vector<Bound> sent;
	for (auto &condition : conditions) {
		if (auto listed = ConditionForSource(reader, *condition)) {
			sent.push_back(std::move(listed));
		}
	}
	LogicalFilter::SplitPredicates(sent);
	if (!sent.empty() && (reader == Reader::LAKE || reader == Reader::ICEBERG)) {
		SkipFiles(context, scan, sent);
	}
	FilterCombiner combiner(context);
	for (auto &condition : sent) {
		combiner.AddFilter(std::move(condition));
	}
	if (vector<FilterPushdownResult> unused; scan.table_filters.filters.empty()) {
		scan.table_filters = combiner.GenerateTableScanFilters(scan.GetColumnIds(), unused);
	}
}

// Whether it sorts rows, or aggregates them otherwise than by one count(*).
bool ComparesValues(LogicalOperator &op) {
	if (op.type != LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return op.type == LogicalOperatorType::LOGICAL_ORDER_BY || op.type == LogicalOperatorType::LOGICAL_TOP_N;
	}
	return !op.Cast<LogicalAggregate>().groups.empty() ||
	       std::any_of(op.expressions.begin(), op.expressions.end(),
	                   [](Bound &call) { return !call->Cast<BoundAggregateExpression>().children.empty(); });
}

void Gate(LogicalOperator &plan, bool takes_join_filters) {
	bool compares_values = AnyOperator(plan, ComparesValues);
	EachSourceScan(plan, [&](LogicalGet &scan) {
		auto &function = scan.function;
		if (!function.filter_pushdown && !function.pushdown_complex_filter) {
			return;
		}
		function.filter_pushdown = takes_join_filters && ReaderOf(scan) != Reader::OTHER;
		function.pushdown_complex_filter = SendConditions;
		function.statistics = nullptr;
		function.statistics_extended = nullptr;
		function.supports_pushdown_extract = nullptr;
		if (compares_values) {
			function.get_partition_stats = nullptr;
		}
	});
}

// A rule may copy a scan, and the copy has the reader's own functions again.
struct GateKeeper final : RuleWatcher {
	void BeforeRule(OptimizerType rule, LogicalOperator &plan) override {
		Gate(plan, rule == OptimizerType::JOIN_FILTER_PUSHDOWN);
	}
};

void RemoveUnlistedJoinFilters(LogicalOperator &plan) {
	unordered_map<const DynamicTableFilterSet *, Reader> readers;
	EachSourceScan(plan, [&](LogicalGet &scan) { readers[scan.dynamic_filters.get()] = ReaderOf(scan); });
	auto is_unlisted = [&](const JoinFilterPushdownFilter &filter) {
		auto reader = readers.find(filter.dynamic_filters.get());
		return reader != readers.end() && std::any_of(filter.columns.begin(), filter.columns.end(), [&](auto &column) {
				   return !ComparesAlike(reader->second, ExpressionType::COMPARE_EQUAL, column.storage_type);
			   });
	};
	EachOperator(plan, [&](LogicalOperator &op) {
		auto join = dynamic_cast<LogicalComparisonJoin *>(&op);
		if (join && join->filter_pushdown) {
			auto &filters = join->filter_pushdown->probe_info;
			filters.erase(std::remove_if(filters.begin(), filters.end(), is_unlisted), filters.end());
		}
	});
}

// MySQL's extension has the server sort and group, by its collations, unless a filter lies above the scan.
void KeepComparisonsFromMySQL(LogicalPlan &plan) {
	if (!AnyOperator(*plan, ComparesValues)) {
		return;
	}
	EachPlace(plan, [](LogicalPlan &place) {
		if (place->type == LogicalOperatorType::LOGICAL_GET && ReaderOf(place->Cast<LogicalGet>()) == Reader::MYSQL) {
			LogicalPlan filter = make_uniq<LogicalFilter>(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
			filter->children.push_back(std::move(place));
			place = std::move(filter);
		}
	});
}

} // namespace

void InstallGate(ClientContext &context) {
	PlannerExtension planner;
	// Passes and the delegation to engines move filters before the optimizer does.
	planner.post_bind_function = [](PlannerExtensionInput &input, BoundStatement &statement) {
		input.context.registered_state->GetOrCreate<GateKeeper>(GateKeeper::KEY);
		if (statement.plan) {
			Gate(*statement.plan, false);
		}
	};
	PlannerExtension::Register(DBConfig::GetConfig(context), std::move(planner));
	OptimizerExtension optimizer;
	optimizer.optimize_function = [](OptimizerExtensionInput &, LogicalPlan &plan) {
		RemoveUnlistedJoinFilters(*plan);
		KeepComparisonsFromMySQL(plan);
	};
	AddOptimizerExtension(context, std::move(optimizer));
}

} // namespace lbx::scans
