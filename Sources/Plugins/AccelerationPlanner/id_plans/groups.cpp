// Aggregates, DISTINCT and windows in an id plan. What modifies a call becomes a relation between it and its input:
//
//   FILTER (WHERE c)       the rows that pass
//   DISTINCT               the first row of each group and value
//   ORDER BY               the sorted rows
//   OVER (PARTITION BY k)  the groups of k, read back by each row's group
#include "translator.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

using Output = Ordering::Output;

// Where a group of a scan has more rows than these, the partials of its epochs and its rollups save more than ids.
constexpr double GROUP_ROWS_MAX = 256;

bool IsOrderedInteger(const LogicalType &type) {
	return KindOf(type) == LBX_VALUE_INTEGER && EqualsByBytes(type);
}

bool IsDistinctCount(const BoundAggregateExpression &call) {
	return call.function.name == "count" && call.IsDistinct() && call.children.size() == 1 &&
	       call.return_type == LogicalType::BIGINT;
}

// Whether its ids are those of several columns, which the kernels would otherwise number for each statement.
bool IsMerged(const Column &column) {
	auto &own = column.kind == Column::TAKEN ? *column.arguments[0] : column;
	return own.kind == Column::CHOICE && own.arguments.size() == 3 &&
	       std::none_of(own.arguments.begin() + 1, own.arguments.end(),
	                    [](auto value) { return value->kind == Column::COMPUTED; });
}

bool IsOfWholePartition(const BoundWindowExpression &call) {
	return call.aggregate && call.start == WindowBoundary::UNBOUNDED_PRECEDING && call.arg_orders.empty() &&
	       call.exclude_clause == WindowExcludeMode::NO_OTHER && !call.ignore_nulls &&
	       (call.end == WindowBoundary::UNBOUNDED_FOLLOWING ||
	        (call.end == WindowBoundary::CURRENT_ROW_RANGE && call.orders.empty()));
}

unique_ptr<BoundAggregateExpression> AsAggregate(const BoundWindowExpression &call) {
	vector<Bound> arguments;
	for (auto &child : call.children) {
		arguments.push_back(child->Copy());
	}
	auto result = make_uniq<BoundAggregateExpression>(
		*call.aggregate, std::move(arguments), call.filter_expr ? call.filter_expr->Copy() : nullptr,
		call.bind_info ? call.bind_info->Copy() : nullptr,
		call.distinct ? AggregateType::DISTINCT : AggregateType::NON_DISTINCT);
	result->return_type = call.return_type;
	return result;
}

// How the frame of an aggregate was brought to begin with its partition, and to end with the row or its peers.
struct Reframing {
	bool is_reversed = false;
	// The frame ends so many rows earlier.
	int64_t lag = 0;
};

Reframing Reframe(ClientContext &context, BoundWindowExpression &call) {
	Reframing result;
	if (call.end == WindowBoundary::UNBOUNDED_FOLLOWING &&
	    (call.start == WindowBoundary::CURRENT_ROW_ROWS || call.start == WindowBoundary::CURRENT_ROW_RANGE ||
	     call.start == WindowBoundary::EXPR_FOLLOWING_ROWS)) {
		result.is_reversed = true;
		call.end = call.start == WindowBoundary::EXPR_FOLLOWING_ROWS ? WindowBoundary::EXPR_PRECEDING_ROWS : call.start;
		std::tie(call.start, call.end_expr) =
			std::tuple(WindowBoundary::UNBOUNDED_PRECEDING, std::move(call.start_expr));
	}
	if (Value rows; call.end == WindowBoundary::EXPR_PRECEDING_ROWS && call.end_expr->IsFoldable() &&
	                ExpressionExecutor::TryEvaluateScalar(context, *call.end_expr, rows) && !rows.IsNull() &&
	                rows.DefaultTryCastAs(LogicalType::INTEGER) && rows.GetValue<int64_t>() >= 0) {
		std::tie(call.end, result.lag) = std::tuple(WindowBoundary::CURRENT_ROW_ROWS, rows.GetValue<int64_t>());
	}
	if (call.filter_expr && call.children.size() <= 1) {
		auto value = call.children.empty() ? make_uniq<BoundConstantExpression>(Value::BOOLEAN(true))
		                                   : std::move(call.children[0]);
		auto null = make_uniq<BoundConstantExpression>(Value(value->return_type));
		call.children = Arguments(
			Bound(make_uniq<BoundCaseExpression>(std::move(call.filter_expr), std::move(value), std::move(null))));
	}
	return result;
}

Column WindowColumn(Column::Kind kind, const Relation *sorted, const LogicalType &type, const Output &output) {
	auto input = sorted->kind == Relation::REVERSED ? sorted->inputs[0]->inputs[0] : sorted->inputs[0];
	Column column{{}, kind, input, type, {}, 0, sorted};
	std::tie(column.window.kind, column.window.end, column.window.offset) =
		std::tie(output.kind, output.end, output.offset);
	return column;
}

DigestWriter OptionsOf(const Output &output) {
	return DigestWriter().Add(uint64_t(output.kind)).Add(uint64_t(output.end)).Add(uint64_t(output.offset));
}

} // namespace

Columns Translator::KeysOf(const Block &input, const vector<Bound> &keys, bool (*is_exact)(const LogicalType &)) {
	Columns columns;
	for (auto &key : keys) {
		columns.push_back(is_exact(key->return_type) ? Compute(input, *key) : throw Declined{Obstacle::INEXACT_KEYS});
	}
	return columns;
}

vector<SortKey> Translator::OrdersOf(const Block &input, const vector<BoundOrderByNode> &orders) {
	vector<SortKey> keys;
	for (auto &order : orders) {
		if (order.expression->return_type.IsNested()) {
			throw Declined{Obstacle::INEXACT_KEYS};
		}
		keys.push_back({Compute(input, *order.expression), order.type, order.null_order});
	}
	return keys;
}

void Translator::NoteLevel(Block &result, const Block &input, const Columns &keys) {
	auto is_large = [&](const Column *key) { return IsLargeKey(*key); };
	auto is_merged = [&](const Column *key) { return IsLargeKey(*key) && IsMerged(*key); };
	result.is_held = true;
	result.is_keyed |= input.is_keyed || input.has_level || std::any_of(keys.begin(), keys.end(), is_merged);
	result.has_level = input.has_level || std::any_of(keys.begin(), keys.end(), is_large);
	result.scanned = input.scanned;
	has_seen_level |= result.has_level;
}

Translator::Members Translator::MembersAt(const Members &members, const Relation *relation) {
	auto rows = RowsOf(relation);
	Members result{Taken(members.groups, rows)};
	for (auto value : members.values) {
		result.values.push_back(Taken(value, rows));
	}
	return result;
}

// They do if the input is itself grouped, by nothing but these values and the group's keys.
bool Translator::DifferInEachGroup(const Block &input, const Relation *group, const vector<Bound> &values) {
	auto known = group->keys;
	for (auto &value : values) {
		known.push_back(Compute(input, *value));
	}
	auto &below = input.relation->keys;
	return input.relation->kind == Relation::GROUP && std::all_of(below.begin(), below.end(), [&](auto key) {
			   return std::count(known.begin(), known.end(), Taken(key, RowsOf(input.relation))) > 0;
		   });
}

// Null unless the call gives its first argument as some row has it.
const Column *Translator::PickValue(const Relation *group, const BoundAggregateExpression &call, Members members) {
	static const std::map<string, std::pair<Column::Pick, idx_t>> picks{
		{"any_value", {Column::FIRST, 1}}, {"first", {Column::FIRST, 1}},      {"min", {Column::LEAST, 1}},
		{"max", {Column::GREATEST, 1}},    {"arg_min", {Column::LEAST, 2}},    {"argmin", {Column::LEAST, 2}},
		{"min_by", {Column::LEAST, 2}},    {"arg_max", {Column::GREATEST, 2}}, {"argmax", {Column::GREATEST, 2}},
		{"max_by", {Column::GREATEST, 2}}};
	auto found = picks.find(call.function.name);
	if (found == picks.end() || members.values.size() != found->second.second || call.return_type.IsNested() ||
	    call.return_type != members.values[0]->type || !call.function.original_arguments.empty()) {
		return nullptr;
	}
	auto pick = found->second.first;
	if (pick != Column::FIRST && !IsOrderedInteger(members.values.back()->type)) {
		return nullptr;
	}
	if (call.function.name == "any_value" || members.values.size() == 2) {
		members = MembersAt(members, Filter(Present(members.values[0])));
	}
	Column rows{{}, Column::PICKED_ROW, group, RowNumberType(), {members.groups}, pick};
	if (pick != Column::FIRST) {
		rows.arguments.push_back(members.values.back());
	}
	return Taken(members.values[0], Add(std::move(rows)));
}

const Column *Translator::TranslateCall(const Block &input, const Relation *group,
                                        const BoundAggregateExpression &call) {
	// The arguments come behind the filter, which may guard them.
	auto passing = input;
	Members members{GroupNumbers(group)};
	if (call.filter) {
		auto rows = RowsOf(Filter(Compute(input, *call.filter)));
		std::tie(passing, members.groups) = std::tuple(Lifted(input, rows), Taken(members.groups, rows));
	}
	members.values = KeysOf(
		passing, call.children, call.IsDistinct() ? GroupsByBytes : [](const LogicalType &) { return true; });
	bool is_distinct = call.IsDistinct() && !DifferInEachGroup(input, group, call.children);
	if (is_distinct && IsDistinctCount(call)) {
		return Add({{}, Column::DISTINCT_COUNT, group, call.return_type, {members.groups, members.values[0]}});
	}
	auto orders = call.order_bys ? OrdersOf(passing, call.order_bys->orders) : vector<SortKey>();
	if (is_distinct) {
		auto keys = members.values;
		keys.push_back(members.groups);
		auto distinct = Group(members.groups->relation, std::move(keys));
		members = MembersAt(members, distinct);
		std::for_each(orders.begin(), orders.end(),
		              [&](auto &own) { own.column = Taken(own.column, RowsOf(distinct)); });
	}
	auto unsorted = members;
	if (!orders.empty()) {
		members = MembersAt(members, Sorted(members.groups->relation, members.groups, std::move(orders)));
	}
	depends_on_order |= !call.order_bys && !PropertiesOf(call).ignores_order && call.function.name != "any_value" &&
	                    !StringUtil::StartsWith(call.function.name, "arg_");
	if (auto picked = PickValue(group, call, members)) {
		return picked;
	}
	// Only the function and its options are read of it.
	auto bare = make_uniq<BoundAggregateExpression>(call.function, vector<Bound>(), nullptr,
	                                                call.bind_info ? call.bind_info->Copy() : nullptr,
	                                                AggregateType::NON_DISTINCT);
	Column column{{}, Column::AGGREGATE, group, call.return_type, {members.groups}};
	column.arguments.insert(column.arguments.end(), members.values.begin(), members.values.end());
	if (auto quantiles = ReadQuantiles(call); quantiles.size() == 1 && !call.return_type.IsNested()) {
		std::tie(column.kind, column.quantile) = std::tuple(Column::QUANTILE, quantiles[0]);
	} else if (call.function.name == "count" && members.values.size() == 1) {
		column.arguments[1] = Choice(Present(members.values[0]), Present(members.values[0]), nullptr);
	}
	auto options = DigestWriter().Add(*bare, nullptr);
	options.is_complete &= call.function.update && call.function.GetStability() == FunctionStability::CONSISTENT;
	column.expression = std::move(bare);
	auto result = Add(std::move(column), std::move(options));
	if ((call.function.name == "array_agg" || call.function.name == "list") && members.values.size() == 1 &&
	    call.return_type.id() == LogicalTypeId::LIST &&
	    ListType::GetChildType(call.return_type) == members.values[0]->type && !members.values[0]->type.IsNested()) {
		lists.emplace(result, std::move(unsorted));
	}
	return result;
}

Block Translator::TranslateAggregate(LogicalAggregate &aggregate, bool ignores_duplicates) {
	if (!HasPlainGroups(aggregate) && !IsTotal(aggregate)) {
		throw Declined{Obstacle::INEXACT_GROUPS};
	}
	auto &calls = aggregate.expressions;
	auto input = Translate(aggregate.children[0], {}, std::all_of(calls.begin(), calls.end(), [](auto &call) {
							   return PropertiesOf(*call).ignores_duplicates;
						   }));
	auto keys = KeysOf(input, aggregate.groups, GroupsByBytes);
	// Groups by an instant are hardly fewer than their rows.
	auto is_instant = [](const Column *key) { return TicksPerDay(key->type) > 1 && !key->name.empty(); };
	bool is_needless = ignores_duplicates && calls.empty() && std::any_of(keys.begin(), keys.end(), is_instant);
	Block result{is_needless ? input.relation : Group(input.relation, keys)};
	NoteLevel(result, input, keys);
	for (idx_t i = 0; i < keys.size(); i++) {
		result.columns[{aggregate.group_index, i}] = is_needless ? keys[i] : Taken(keys[i], RowsOf(result.relation));
	}
	bool can_be_merged = true;
	for (idx_t i = 0; i < calls.size(); i++) {
		auto &call = calls[i]->Cast<BoundAggregateExpression>();
		auto column = result.columns[{aggregate.aggregate_index, i}] = TranslateCall(input, result.relation, call);
		Readable(column);
		can_be_merged &= !call.IsDistinct() && !call.function.destructor;
		result.is_keyed |= column->kind == Column::DISTINCT_COUNT && IsLargeKey(*column->arguments[1]) &&
		                   IsMerged(*column->arguments[1]);
	}
	result.has_level &=
		result.is_keyed || !can_be_merged || result.relation->rows * GROUP_ROWS_MAX >= input.relation->rows;
	return result;
}

Block Translator::TranslateDistinct(LogicalDistinct &distinct) {
	bool picks_first = distinct.distinct_type == DistinctType::DISTINCT_ON;
	auto input = Translate(distinct.children[0], {}, true);
	if (picks_first && !input.has_level && !FindPath(distinct.children[0]).empty()) {
		throw Declined{Obstacle::SMALL_DIMENSIONS};
	}
	auto keys = KeysOf(input, distinct.distinct_targets, GroupsByBytes);
	auto group = Group(input.relation, keys);
	auto rows = RowsOf(group);
	if (picks_first && distinct.order_by) {
		auto orders = OrdersOf(input, distinct.order_by->orders);
		auto is_key = [&](auto &order) { return std::count(keys.begin(), keys.end(), order.column) > 0; };
		orders.erase(std::remove_if(orders.begin(), orders.end(), is_key), orders.end());
		auto sorted = RowsOf(Sorted(input.relation, GroupNumbers(group), std::move(orders)));
		auto first =
			Add({{}, Column::PICKED_ROW, group, RowNumberType(), {Taken(GroupNumbers(group), sorted)}, Column::FIRST});
		rows = Taken(sorted, first);
	}
	depends_on_order |= picks_first && !distinct.order_by;
	auto result = Lifted(input, rows);
	NoteLevel(result, input, keys);
	result.has_level &= result.is_keyed || group->rows * GROUP_ROWS_MAX >= input.relation->rows;
	return result;
}

const Column *Translator::OtherRowsValue(const Relation *sorted, const Output &output, const Column *value) {
	auto rows = Add(WindowColumn(Column::OTHER_ROW, sorted, RowNumberType(), output), OptionsOf(output));
	if (output.otherwise.IsNull()) {
		return Taken(value, rows);
	}
	auto has_row = Add({{}, Column::MARK, rows->relation, LogicalType::BOOLEAN, {rows}});
	return Choice(has_row, Taken(value, rows), Constant(rows->relation, output.otherwise));
}

const Column *Translator::TranslateWindowCall(const Block &input, const Columns &keys,
                                              const BoundWindowExpression &given) {
	auto group = Group(input.relation, keys);
	if (IsOfWholePartition(given)) {
		if (auto call = AsAggregate(given); given.orders.empty() || PropertiesOf(*call).ignores_order) {
			return Taken(TranslateCall(input, group, *call), GroupNumbers(group));
		}
	}
	auto copy = given.Copy();
	auto &call = copy->Cast<BoundWindowExpression>();
	auto frame = call.aggregate ? Reframe(context, call) : Reframing();
	auto output = WindowOutputOf(context, call);
	if (!output) {
		throw Declined{Obstacle::UNFIT_WINDOW};
	}
	depends_on_order |= call.orders.empty();
	auto sorted = Sorted(input.relation, keys.empty() ? nullptr : GroupNumbers(group), OrdersOf(input, call.orders));
	sorted = frame.is_reversed ? Reversed(sorted) : sorted;
	if (output->kind >= Output::SHIFTED && output->kind <= Output::LAST) {
		return OtherRowsValue(sorted, *output, Compute(input, *output->value));
	}
	auto column = WindowColumn(Column::WINDOW, sorted, output->type, *output);
	if (output->kind > Output::LAST) {
		column.arguments.push_back(Compute(input, *output->value));
	}
	auto result = Add(std::move(column), OptionsOf(*output));
	Output earlier{Output::SHIFTED, output->type, nullptr,
	               Output::ROW,     -frame.lag,   output->kind == Output::COUNT ? Value::BIGINT(0) : Value()};
	return frame.lag == 0 ? result : OtherRowsValue(sorted, earlier, result);
}

Block Translator::TranslateWindow(LogicalWindow &window) {
	auto input = Translate(window.children[0], {}, false);
	// The first rows of each key of a scan are picked while they are read.
	auto bounds_rank = [&](auto &condition) { return ReadsOnly(*condition, {window.window_index}); };
	if (!input.has_level && !FindPath(window.children[0]).empty() && window.expressions.size() == 1 &&
	    window.expressions[0]->GetExpressionType() >= ExpressionType::WINDOW_RANK &&
	    window.expressions[0]->return_type == LogicalType::BIGINT &&
	    window.expressions[0]->Cast<BoundWindowExpression>().children.empty() &&
	    std::any_of(search.rank_conditions.begin(), search.rank_conditions.end(), bounds_rank)) {
		throw Declined{Obstacle::SMALL_DIMENSIONS};
	}
	auto result = input;
	Columns all_keys;
	for (idx_t i = 0; i < window.expressions.size(); i++) {
		auto &call = window.expressions[i]->Cast<BoundWindowExpression>();
		auto keys = KeysOf(input, call.partitions, EqualsByBytes);
		result.columns[{window.window_index, i}] = Readable(TranslateWindowCall(input, keys, call));
		all_keys.insert(all_keys.end(), keys.begin(), keys.end());
	}
	NoteLevel(result, input, all_keys);
	return result;
}

} // namespace lbx::ids
