// Puts ordered rows in the place of a window operator or DISTINCT ON, and of the scan below it.
#include "Plugins/AccelerationBasics/terms/ordering.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "../aggregates/rewrite.hpp"
#include "Plugins/AccelerationBasics/terms/splitter.hpp"
#include "rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Output = Ordering::Output;

// The kernels have 15 bits for a row group's number. A table may grow.
constexpr idx_t ORDERED_GROUPS_MAX = 16384;

std::optional<Output::End> EndOf(const BoundWindowExpression &call) {
	if (call.start != WindowBoundary::UNBOUNDED_PRECEDING || call.exclude_clause != WindowExcludeMode::NO_OTHER) {
		return {};
	}
	if (call.end == WindowBoundary::CURRENT_ROW_RANGE) {
		return call.orders.empty() ? Output::PARTITION : Output::PEERS;
	}
	return call.end == WindowBoundary::CURRENT_ROW_ROWS      ? std::optional(Output::ROW)
	       : call.end == WindowBoundary::UNBOUNDED_FOLLOWING ? std::optional(Output::PARTITION)
	                                                         : std::nullopt;
}

bool ReadShift(ClientContext &context, const BoundWindowExpression &call, Output &output) {
	auto fold = [&](const Bound &given, Value &value) {
		return !given || (given->IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, *given, value));
	};
	auto offset = Value::BIGINT(1);
	if (!fold(call.offset_expr, offset) || !fold(call.default_expr, output.otherwise) || offset.IsNull() ||
	    !offset.DefaultTryCastAs(LogicalType::INTEGER)) {
		return false;
	}
	output.offset = offset.GetValue<int64_t>() * (call.GetExpressionType() == ExpressionType::WINDOW_LAG ? -1 : 1);
	return output.otherwise.IsNull() || output.otherwise.type() == output.type;
}

bool ReadAggregate(const BoundWindowExpression &call, Output &output) {
	auto &name = call.aggregate->name;
	if (name == "count" || name == "count_star") {
		output.kind = Output::COUNT;
		output.value =
			output.value ? std::move(output.value) : make_uniq<BoundConstantExpression>(Value::BOOLEAN(true));
		return output.type == LogicalType::BIGINT;
	}
	if (!output.value || KindOf(output.value->return_type) != LBX_VALUE_INTEGER) {
		return false;
	}
	auto &input = output.value->return_type;
	output.kind = name == "sum" ? Output::SUM : name == "min" ? Output::MIN : Output::MAX;
	// PostgreSQL sums 32-bit integers in 64 bits, which so few rows cannot overflow.
	bool is_narrow =
		input.IsIntegral() && GetTypeIdSize(input.InternalType()) <= 4 && output.type == LogicalType::BIGINT;
	return name == "sum" ? is_narrow || (input.IsNumeric() && KindOf(output.type) == LBX_VALUE_WIDE)
	                     : (name == "min" || name == "max") && input == output.type && EqualsByBytes(input);
}

// Adds its calls. False unless the order of its leading call serves them all.
bool ReadWindow(ClientContext &context, LogicalOperator &window, Ordering &ordering) {
	auto &leader = LeadingCall(context, window);
	for (auto &expression : window.expressions) {
		auto &call = expression->Cast<BoundWindowExpression>();
		if (!FollowsOrderOf(context, call, leader)) {
			return false;
		}
		ordering.outputs.push_back(*WindowOutputOf(context, call));
	}
	return true;
}

// The bindings by which no two of DISTINCT ON's rows are equal; none if a key is not among its columns.
vector<ColumnBinding> KeyOf(const Ranking &ranking, const vector<ColumnBinding> &before, idx_t table) {
	vector<ColumnBinding> key;
	for (auto part : ranking.partition) {
		auto found = ColumnOf(*part) ? std::find(before.begin(), before.end(), ColumnOf(*part)->binding) : before.end();
		if (found == before.end()) {
			return {};
		}
		key.emplace_back(table, found - before.begin());
	}
	return key;
}

} // namespace

std::optional<Output> WindowOutputOf(ClientContext &context, const BoundWindowExpression &call) {
	static const std::map<ExpressionType, Output::Kind> kinds{
		{ExpressionType::WINDOW_ROW_NUMBER, Output::ROW_NUMBER}, {ExpressionType::WINDOW_RANK, Output::RANK},
		{ExpressionType::WINDOW_RANK_DENSE, Output::DENSE_RANK}, {ExpressionType::WINDOW_LAG, Output::SHIFTED},
		{ExpressionType::WINDOW_LEAD, Output::SHIFTED},          {ExpressionType::WINDOW_FIRST_VALUE, Output::FIRST},
		{ExpressionType::WINDOW_LAST_VALUE, Output::LAST},       {ExpressionType::WINDOW_AGGREGATE, Output::COUNT}};
	auto kind = kinds.find(call.GetExpressionType());
	if (kind == kinds.end() || call.filter_expr || call.distinct || call.ignore_nulls || !call.arg_orders.empty() ||
	    call.children.size() > 1) {
		return {};
	}
	Output output{kind->second, call.return_type, call.children.empty() ? nullptr : call.children[0]->Copy()};
	auto end = EndOf(call);
	output.end = end.value_or(Output::ROW);
	bool fits = output.kind < Output::SHIFTED ? output.type == LogicalType::BIGINT
	            : output.kind == Output::COUNT
	                ? end && ReadAggregate(call, output)
	                : output.value->return_type == output.type &&
	                      (output.kind == Output::SHIFTED ? ReadShift(context, call, output) : end.has_value());
	return fits ? std::optional(std::move(output)) : std::nullopt;
}

const BoundWindowExpression &LeadingCall(ClientContext &context, const LogicalOperator &window) {
	auto merit = [&](const Bound &expression) {
		auto &call = expression->Cast<BoundWindowExpression>();
		return std::tuple(WindowOutputOf(context, call).has_value(), !call.partitions.empty(), !call.orders.empty());
	};
	auto is_worse = [&](auto &a, auto &b) { return merit(a) < merit(b); };
	auto &calls = window.expressions;
	return (*std::max_element(calls.begin(), calls.end(), is_worse))->Cast<BoundWindowExpression>();
}

bool FollowsOrderOf(ClientContext &context, const BoundWindowExpression &call, const BoundWindowExpression &leader) {
	auto output = WindowOutputOf(context, call);
	// DuckDB only tests that each key of one is among those of the other, which holds for `a, a` and `a, b`.
	if (!output || !call.PartitionsAreEquivalent(leader) || !leader.PartitionsAreEquivalent(call)) {
		return false;
	}
	auto is_same = [](auto &own, auto &other) { return own.Equals(other); };
	bool ignores_order = call.orders.empty() && output->kind >= Output::FIRST && output->end == Output::PARTITION;
	return ignores_order ||
	       std::equal(call.orders.begin(), call.orders.end(), leader.orders.begin(), leader.orders.end(), is_same);
}

OrderedPlan::OrderedPlan(JoinSearch &search, FactsState &state, LogicalPlan &input, shared_ptr<Snapshot> rows,
                         idx_t table)
	: search(search), state(state), scan(ScanOf(*input)), rows(std::move(rows)), table(table),
	  aggregate(make_shared_ptr<EpochAggregate>(this->rows, search.settings)) {
	aggregate->ordering = make_shared_ptr<Ordering>();
	aggregate->is_untrusted = scan && IsUntrusted(search.context, state, *input);
}

Obstacle OrderedPlan::Finish(vector<Bound> keys, vector<Bound> conditions) {
	auto &ordering = *aggregate->ordering;
	LogicalFilter filters;
	filters.expressions = std::move(conditions);
	LogicalProjection values(0, std::move(keys));
	auto key_count = values.expressions.size();
	ordering.EachExpression([&](Bound &expression) { values.expressions.push_back(std::move(expression)); });
	search.optimizer.rewriter.VisitOperator(filters);
	search.optimizer.rewriter.VisitOperator(values);
	bool is_readable = rows->GroupCount() <= ORDERED_GROUPS_MAX;
	for (idx_t i = 0; i < values.expressions.size(); i++) {
		auto &value = values.expressions[i];
		NameColumns(value, rows->names);
		is_readable &= !value->return_type.IsNested() && !Signature(*value, search.settings).empty() &&
		               (i >= key_count || EqualsByBytes(value->return_type));
		EachColumn(*value, [&](auto &column) { is_readable &= !column.return_type.IsNested(); });
	}
	if (!is_readable) {
		return Obstacle::INEXACT_KEYS;
	}
	// Texts often begin alike, so that no row could be dropped before all are sorted.
	if (ordering.rank_max > 0 && !ordering.orders.empty() &&
	    values.expressions[key_count]->return_type.InternalType() == PhysicalType::VARCHAR) {
		return Obstacle::TEXT_ORDER;
	}
	if (!aggregate->derived_input.IsValid() && HasRowPolicy(search.context, *scan) &&
	    MayFailOnRows(filters.expressions, *rows, table)) {
		return Obstacle::FAILS_ON_HIDDEN_ROWS;
	}
	idx_t next = key_count;
	for (auto &order : ordering.orders) {
		order.expression = values.expressions[next++]->Copy();
	}
	for (auto &output : ordering.outputs) {
		output.value = output.kind == Output::VALUE || output.kind >= Output::SHIFTED
		                   ? std::move(values.expressions[next++])
		                   : nullptr;
	}
	values.expressions.resize(key_count + !ordering.orders.empty());
	if (!ordering.orders.empty() && !ordering.HasWholeFirstKey()) {
		values.expressions.back() = SortPrefixOf(std::move(values.expressions.back()));
	}
	Normalize(filters.expressions);
	return AddTerms(std::move(filters.expressions), std::move(values.expressions), key_count);
}

Obstacle OrderedPlan::AddTerms(vector<Bound> filters, vector<Bound> values, idx_t key_count) {
	auto &ordering = *aggregate->ordering;
	if (!aggregate->derived_input.IsValid()) {
		aggregate->Reads(*scan);
		if (auto reason = needs_admission ? AdmitRows(state, *aggregate, *rows) : Obstacle(); reason) {
			return reason;
		}
	}
	TermSplitter splitter(search.context, *aggregate, table, 0);
	for (auto &filter : filters) {
		aggregate->conditions.push_back(filter->Copy());
	}
	splitter.AddFilters(FilledConditions(search.context, filters), values);
	for (idx_t i = 0; i < key_count; i++) {
		aggregate->Add(LBX_KEY, std::move(values[i]));
	}
	bool is_descending = !ordering.orders.empty() && ordering.orders[0].type == OrderType::DESCENDING;
	aggregate->Add(is_descending ? LBX_MAX : LBX_MIN, ordering.orders.empty()
	                                                      ? make_uniq<BoundConstantExpression>(Value::INTEGER(0))
	                                                      : std::move(values.back()));
	splitter.NoteInputs();
	if (splitter.declined) {
		return splitter.declined;
	}
	aggregate->Finish();
	aggregate->has_exact_keys = true;
	aggregate->kernel = KernelPlan::Of(search.context, *aggregate);
	auto first_rows = ordering.rank_max > 0 ? splitter.EstimateGroups().in_all * ordering.rank_max : INFINITY;
	aggregate->estimated_rows = std::clamp<double>(first_rows, 1, MaxValue<idx_t>(rows->RowCount(), 1));
	return aggregate->kernel ? Obstacle::NONE : Obstacle::NO_KERNEL;
}

LogicalPlan OrderedPlan::Source(idx_t source_table) {
	vector<LogicalType> types;
	for (auto &output : aggregate->ordering->outputs) {
		types.push_back(output.type);
	}
	search.ordered[source_table];
	return MakeSource(search.context, OrderedSourceFunction(), aggregate, std::move(types), source_table);
}

Obstacle PlanOrderedRows(JoinSearch &search, FactsState &state, LogicalPlan &plan, const Ranking &ranking,
                         bool is_derived) {
	auto &input = plan->children[0];
	auto derived = is_derived ? Derive(search, input) : std::nullopt;
	auto path = is_derived ? Path{&input} : FindPath(input);
	auto rows = derived ? derived->columns : is_derived ? nullptr : PlanningRows(search.context, *path[0]);
	if (!rows) {
		return Obstacle::NO_READ_AHEAD;
	}
	search.Restart();
	JoinTree tree(search, path, rows, is_derived);
	tree.FindLookups();
	if (tree.JoinsLeft() > 0) {
		return Obstacle::JOIN_BELOW;
	}
	OrderedPlan ordered(search, state, *path[0], rows, tree.Table());
	auto &aggregate = *ordered.aggregate;
	auto &ordering = *aggregate.ordering;
	if (derived) {
		aggregate.Reads(*derived);
	}
	aggregate.table_lookups = tree.TableLookups();
	for (auto &column : ColumnsOfPlan(*input)) {
		ordering.outputs.push_back({Output::VALUE, column->return_type, std::move(column)});
	}
	ordering.picks_one = plan->type == LogicalOperatorType::LOGICAL_DISTINCT;
	if (plan->type == LogicalOperatorType::LOGICAL_WINDOW && !ReadWindow(search.context, *plan, ordering)) {
		return Obstacle::UNFIT_WINDOW;
	}
	ordering.rank_max = ranking.rank_max;
	for (auto order : ranking.orders) {
		ordering.orders.push_back(order->Copy());
	}
	ordering.EachExpression([&](Bound &expression) { expression = tree.Inline(*expression); });
	vector<Bound> keys, conditions = tree.AllConditions();
	for (auto key : ranking.partition) {
		keys.push_back(tree.Inline(*key));
	}
	auto reason = !tree.declined ? ordered.Finish(std::move(keys), std::move(conditions)) : tree.declined;
	if (reason) {
		return reason;
	}
	auto before = plan->GetColumnBindings();
	auto table = search.optimizer.binder.GenerateTableIndex();
	DerivedInputs inputs;
	derived ? inputs.Take(*derived) : tree.TakeDerived(inputs);
	auto source = ordered.Source(table);
	search.ordered[table] = ordering.picks_one ? KeyOf(ranking, before, table) : vector<ColumnBinding>();
	search.removed.push_back(std::exchange(plan, std::move(source)));
	RenameColumns(*search.root, before, plan->GetColumnBindings());
	inputs.Attach(search, aggregate, *plan);
	return {};
}

} // namespace lbx
