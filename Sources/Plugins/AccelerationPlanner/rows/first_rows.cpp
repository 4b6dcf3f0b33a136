// The first row of each key, as DISTINCT ON, `row_number() = 1` and LATERAL … LIMIT 1 ask for it. The scan is joined
// with each key's best value, and the query's own operator then picks among the few rows that are left:
//
//   SELECT DISTINCT ON (host) * FROM cpu WHERE t < '2026-01-01' ORDER BY host, t DESC
//
//   SELECT DISTINCT ON (host) * FROM cpu WHERE t < '2026-01-01'
//     AND (host, t) IN (SELECT host, max(t) FROM cpu WHERE t < '2026-01-01' GROUP BY host) ORDER BY host, t DESC
//
// So each spelling keeps its treatment of ties. The aggregate is computed per epoch like any other, and the join's
// bounds let the scan skip the row groups without a winner. For many keys, or more rows of each, ordered rows
// (ordered_rows.hpp) take the place of the scan instead.
//
// The keys are all columns of the scan that the partition, the joins and the other filters read. Rows that agree in
// them share their fate on the way up, so only the best of them can be first.
#include "../aggregates/plain_partials.hpp"
#include "../aggregates/rewrite.hpp"
#include "Plugins/AccelerationBasics/terms/ordering.hpp"
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

class FirstRows {
public:
	FirstRows(JoinSearch &search, FactsState &state, const Path &path)
		: binder(search.optimizer.binder), search(search), state(state), path(path),
		  get((*path[0])->Cast<LogicalGet>()), known(ScanOf(get)->Known()), tree(search, path, known) {}

	Obstacle Scan(const Ranking &ranking) {
		auto rows = Collect(ranking) ? PlanningRows(search.context, *path[0]) : nullptr;
		if (!rows) {
			return Obstacle::UNFIT_ORDER;
		}
		OrderedPlan ordered(search, state, *path[0], rows, get.table_index);
		auto &ordering = *ordered.aggregate->ordering;
		auto column_of = [&](column_t column) -> Bound {
			return make_uniq<BoundColumnRefExpression>(known->types[column], ColumnBinding(get.table_index, column));
		};
		ordering.rank_max = ranking.rank_max;
		ordering.orders.emplace_back(ranking.orders[0]->type, ranking.orders[0]->null_order, column_of(order_column));
		for (auto &column : ColumnsOfPlan(get)) {
			ordering.outputs.push_back({Ordering::Output::VALUE, column->return_type, tree.Inline(*column)});
		}
		vector<Bound> partition;
		std::transform(keys.begin(), keys.end(), std::back_inserter(partition), column_of);
		auto reason = !tree.declined ? ordered.Finish(std::move(partition), std::move(conditions)) : tree.declined;
		if (!reason) {
			*path[0] = ordered.Source(get.table_index);
		}
		return reason;
	}

	Obstacle JoinBestValues(const Ranking &ranking, idx_t keys_max) {
		if (!Collect(ranking) || KindOf(known->types[order_column]) != LBX_VALUE_INTEGER ||
		    !EqualsByBytes(known->types[order_column])) {
			return Obstacle::UNFIT_ORDER;
		}
		// A key with a NULL among its times has that first or last. Where it is first, the key's best value is NULL.
		bool has_nulls = known->ColumnStatistics(order_column)->CanHaveNull();
		bool counts_nulls = has_nulls && ranking.orders[0]->null_order == OrderByNullType::NULLS_FIRST;
		auto best = MakeAggregate(ranking.orders[0]->type == OrderType::DESCENDING ? "max" : "min", counts_nulls);
		RewriteOptions options;
		options.groups_max = keys_max;
		if (RewriteAggregate(search.optimizer, state, search, *best, FindPath(best->children[0]), {}, options)
		        .declined) {
			return Obstacle::COSTLY_BEST_VALUES;
		}
		auto values = ColumnsOfPlan(*best);
		auto join = make_uniq<LogicalComparisonJoin>(JoinType::SEMI);
		auto add = [&](column_t own, Bound value) {
			auto &condition = join->conditions.emplace_back();
			std::tie(condition.left, condition.right) = std::tuple(ColumnOfScan(get, own), std::move(value));
			bool is_nullable = known->ColumnStatistics(own)->CanHaveNull();
			condition.comparison =
				is_nullable ? ExpressionType::COMPARE_NOT_DISTINCT_FROM : ExpressionType::COMPARE_EQUAL;
		};
		auto &extreme = values[keys.size()];
		if (counts_nulls) {
			auto has_no_null = make_uniq<BoundComparisonExpression>(
				ExpressionType::COMPARE_EQUAL, std::move(values[keys.size() + 1]), std::move(values[keys.size() + 2]));
			extreme =
				make_uniq<BoundCaseExpression>(std::move(has_no_null), std::move(extreme),
			                                   make_uniq<BoundConstantExpression>(Value(known->types[order_column])));
		}
		add(order_column, std::move(extreme));
		for (auto key : keys) {
			add(key, std::move(values[join->conditions.size() - 1]));
		}
		join->AddChild(std::move(*path[0]));
		join->AddChild(std::move(best));
		*path[0] = std::move(join);
		return {};
	}

private:
	void AddKeys(const Expression &inlined) {
		EachColumn(inlined, [&](auto &column) {
			if (column.binding.table_index == get.table_index) {
				keys.insert(column.binding.column_index);
			}
		});
	}

	bool Collect(const Ranking &ranking) {
		auto ranked = tree.Inline(*ranking.orders[0]->expression);
		if (!ColumnOf(*ranked) || !tree.IsOfScan(*ranked)) {
			return false;
		}
		order_column = ColumnOf(*ranked)->binding.column_index;
		for (auto key : ranking.partition) {
			AddKeys(*tree.Inline(*key));
		}
		for (idx_t i = 1; i < path.size(); i++) {
			auto &op = **path[i];
			LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
				auto parts = op.type == Op::LOGICAL_PROJECTION ? vector<Bound>() : Arguments(tree.Inline(**expression));
				LogicalFilter::SplitPredicates(parts);
				for (auto &part : parts) {
					// Under a policy a condition that can fail stays above it.
					if (op.type == Op::LOGICAL_FILTER && tree.IsOfScan(*part) &&
					    !(search.has_policies && MayFail(*part, Trust::DECLARATIONS))) {
						conditions.push_back(std::move(part));
					} else {
						AddKeys(*part);
					}
				}
			});
		}
		auto is_exact = [&](column_t key) { return EqualsByBytes(known->types[key]); };
		return !tree.declined && !keys.empty() && !keys.count(order_column) &&
		       std::all_of(keys.begin(), keys.end(), is_exact);
	}

	static Bound ColumnOfScan(LogicalGet &scan, column_t column) {
		auto &ids = scan.GetColumnIds();
		auto found = std::find_if(ids.begin(), ids.end(), [&](auto &id) { return id.GetPrimaryIndex() == column; });
		return make_uniq<BoundColumnRefExpression>(scan.returned_types[column],
		                                           ColumnBinding(scan.table_index, found - ids.begin()));
	}

	unique_ptr<LogicalOperator> MakeAggregate(const string &extreme, bool counts_nulls) {
		auto input = CopyScan(binder, get);
		auto &scan = input->Cast<LogicalGet>();
		auto groups_table = binder.GenerateTableIndex();
		auto best = make_uniq<LogicalAggregate>(groups_table, binder.GenerateTableIndex(), vector<Bound>());
		for (auto key : keys) {
			best->groups.push_back(ColumnOfScan(scan, key));
		}
		best->expressions.push_back(BindAggregate(search.context, extreme, ColumnOfScan(scan, order_column)));
		if (counts_nulls) {
			best->expressions.push_back(BindAggregate(search.context, "count", ColumnOfScan(scan, order_column)));
			best->expressions.push_back(
				BindAggregate(search.context, "count", make_uniq<BoundConstantExpression>(Value::BOOLEAN(true))));
		}
		for (auto &condition : conditions) {
			ReplaceColumns(condition, [&](auto &column) { return ColumnOfScan(scan, column.binding.column_index); });
			auto filter = make_uniq<LogicalFilter>(std::move(condition));
			filter->AddChild(std::move(input));
			input = std::move(filter);
		}
		best->AddChild(std::move(input));
		return std::move(best);
	}

	Binder &binder;
	JoinSearch &search;
	FactsState &state;
	const Path &path;
	LogicalGet &get;
	const shared_ptr<Snapshot> known;
	JoinTree tree;
	column_t order_column = 0;
	std::set<column_t> keys;
	// Those on the scan alone.
	vector<Bound> conditions;
};

} // namespace

Obstacle JoinBestValues(JoinSearch &search, FactsState &state, const Path &path, const Ranking &ranking,
                        idx_t keys_max) {
	search.Restart();
	return FirstRows(search, state, path).JoinBestValues(ranking, keys_max);
}

Obstacle ScanFirstRows(JoinSearch &search, FactsState &state, const Path &path, const Ranking &ranking) {
	search.Restart();
	return FirstRows(search, state, path).Scan(ranking);
}

} // namespace lbx
