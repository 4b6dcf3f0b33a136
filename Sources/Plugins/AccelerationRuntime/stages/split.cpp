// Cuts an optimised plan into stages. From each scan of a sharded relation upwards, an operator joins the stage as long
// as running it at every shard and putting the rows together gives what it would give over all rows. The first one that
// does not stays here, with a part of its work below it where it has one: partial aggregates, each shard's best rows.
//
// The other side of a join is computed here and sent to every shard, so tables and streams are read at the statement's
// one snapshot. Rows never go from shard to shard. A part that holders plan themselves (parts.hpp) is a scan here, and
// is joined to nothing at the shards.
#include "Plugins/AccelerationBasics/facts/facts.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "parts.hpp"

#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/planner/column_binding_map.hpp"

#include <optional>

namespace lbx {

using namespace duckdb;

namespace {

// Sending so few rows costs less than asking.
constexpr idx_t BROADCAST_ROWS_FREE = 10000;

// Of a part of the plan that runs at every shard.
struct Spread {
	idx_t shards;
	// Columns whose value says which shard a row is at.
	column_binding_set_t keys;

	bool IsKey(const Expression &expression) const {
		if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
			auto &cast = expression.Cast<BoundCastExpression>();
			return !cast.try_cast && cast.return_type.IsIntegral() && cast.child->return_type.IsIntegral() && IsKey(*cast.child);
		}
		return expression.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF && keys.count(expression.Cast<BoundColumnRefExpression>().binding);
	}
	// The same of an operator whose columns are these expressions.
	Spread Through(const vector<unique_ptr<Expression>> &expressions, idx_t table = 0) const {
		Spread result{shards, {}};
		for (idx_t i = 0; i < expressions.size(); i++) {
			if (IsKey(*expressions[i])) {
				result.keys.emplace(table, i);
			}
		}
		return result;
	}
};
// None: it runs here.
using Place = std::optional<Spread>;

bool IsEquality(const JoinCondition &condition) {
	return condition.comparison == ExpressionType::COMPARE_EQUAL || condition.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM;
}

string Words(const LogicalOperator &op) {
	if (op.type == LogicalOperatorType::LOGICAL_DELIM_JOIN) {
		return "correlated subquery";
	}
	return StringUtil::Lower(StringUtil::Replace(LogicalOperatorToString(op.type), "_", " "));
}

class Splitter {
public:
	explicit Splitter(OptimizerExtensionInput &input) : context(input.context), binder(input.optimizer.binder), dispatcher(static_cast<Dispatcher &>(*input.info)) {}

	void Run(Plan &plan) {
		auto place = Visit(*plan);
		Gather(plan, place, "these are the statement's rows");
	}

private:
	Place Visit(LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_LIMIT) {
			LimitNumberedRows(op);
		}
		vector<Place> places;
		for (auto &child : op.children) {
			places.push_back(Visit(*child));
		}
		if (std::none_of(places.begin(), places.end(), [](auto &place) { return place.has_value(); })) {
			return op.type == LogicalOperatorType::LOGICAL_GET ? Scan(op.Cast<LogicalGet>()) : std::nullopt;
		}
		auto has_partials = [](Plan &child) { return IsPartial(*child); };
		bool merges = std::any_of(op.children.begin(), op.children.end(), has_partials);
		auto reason = merges ? "partial aggregates are merged" : Unshippable(op);
		if (reason.empty()) {
			reason = "the " + Words(op) + " above it needs the rows of all shards";
			if (auto place = places.size() == 1 ? Unary(op, *places[0], reason) : Join(op, places, reason)) {
				return place;
			}
		}
		for (idx_t i = 0; i < places.size(); i++) {
			Gather(op.children[i], places[i], reason);
		}
		return std::nullopt;
	}

	// Rows that are numbered as they come can be limited first, which each shard then does too:
	//
	//   SELECT x, row_number() OVER () FROM t LIMIT 9  =>  SELECT x, row_number() OVER () FROM (FROM t LIMIT 9) LIMIT 9
	static void LimitNumberedRows(LogicalOperator &limit) {
		auto below = limit.children[0].get();
		while (below->type == LogicalOperatorType::LOGICAL_PROJECTION) {
			below = below->children[0].get();
		}
		auto counts_rows = [](unique_ptr<Expression> &expression) {
			auto &call = expression->Cast<BoundWindowExpression>();
			return call.GetExpressionType() == ExpressionType::WINDOW_ROW_NUMBER && call.partitions.empty() &&
			       call.orders.empty() && call.arg_orders.empty();
		};
		if (below->type != LogicalOperatorType::LOGICAL_WINDOW || !ReadsShards(*below) ||
		    !std::all_of(below->expressions.begin(), below->expressions.end(), counts_rows)) {
			return;
		}
		if (auto first = FirstPass(limit)) {
			first->children.push_back(std::move(below->children[0]));
			below->children[0] = std::move(first);
		}
	}

	static const Sharding *ShardingOf(LogicalGet &get) { return get.function.name == "lbx_scan" ? get.bind_data->Cast<ScanBindData>().entry->Shards() : nullptr; }

	static Place Scan(LogicalGet &get) {
		auto sharding = ShardingOf(get);
		if (!sharding) {
			return std::nullopt;
		}
		Spread spread{sharding->count, {}};
		auto &columns = get.GetColumnIds();
		// Each spread dataset has a placement of its own, so equal times need not be at one worker.
		for (idx_t i = 0; i < columns.size() && !sharding->is_spread; i++) {
			if (columns[i].GetPrimaryIndex() == sharding->key) {
				spread.keys.emplace(get.table_index, i);
			}
		}
		return spread;
	}

	string Unshippable(LogicalOperator &op) {
		string reason;
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](unique_ptr<Expression> *expression) {
			if (reason.empty() && !CanShip(context, **expression)) {
				reason = WhyNotShipped(context, **expression);
			}
		});
		return reason;
	}

	Place Unary(LogicalOperator &op, const Spread &below, string &reason) {
		switch (op.type) {
		case LogicalOperatorType::LOGICAL_FILTER:
		case LogicalOperatorType::LOGICAL_UNNEST:
			return below;
		case LogicalOperatorType::LOGICAL_PROJECTION:
			return below.Through(op.expressions, op.Cast<LogicalProjection>().table_index);
		case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
			return Aggregate(op.Cast<LogicalAggregate>(), below, reason);
		case LogicalOperatorType::LOGICAL_WINDOW: {
			auto spans = [&](unique_ptr<Expression> &window) { return below.Through(window->Cast<BoundWindowExpression>().partitions).keys.empty(); };
			return std::any_of(op.expressions.begin(), op.expressions.end(), spans) ? Place() : below;
		}
		case LogicalOperatorType::LOGICAL_DISTINCT:
			if (!below.Through(op.Cast<LogicalDistinct>().distinct_targets).keys.empty()) {
				return below;
			}
			break;
		case LogicalOperatorType::LOGICAL_EXPLAIN:
			reason = "these are the statement's rows";
			break;
		default:
			break;
		}
		if (auto part = FirstPass(op)) {
			part->children.push_back(std::move(op.children[0]));
			op.children[0] = std::move(part);
			reason = "each shard's " + Words(op) + " is merged";
		}
		return std::nullopt;
	}

	// What leaves each shard with only the rows that the operator may keep.
	static Plan FirstPass(LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_TOP_N) {
			auto &top = op.Cast<LogicalTopN>();
			vector<BoundOrderByNode> orders;
			for (auto &order : top.orders) {
				orders.push_back(order.Copy());
			}
			return make_uniq<LogicalTopN>(std::move(orders), top.limit + top.offset, 0);
		}
		if (op.type == LogicalOperatorType::LOGICAL_LIMIT) {
			auto &limit = op.Cast<LogicalLimit>();
			bool skips = limit.offset_val.Type() != LimitNodeType::UNSET;
			if (limit.limit_val.Type() != LimitNodeType::CONSTANT_VALUE || (skips && limit.offset_val.Type() != LimitNodeType::CONSTANT_VALUE)) {
				return nullptr;
			}
			auto rows = limit.limit_val.GetConstantValue() + (skips ? limit.offset_val.GetConstantValue() : 0);
			return rows > NumericLimits<uint32_t>::Maximum() ? nullptr : make_uniq<LogicalLimit>(BoundLimitNode::ConstantValue(int64_t(rows)), BoundLimitNode());
		}
		if (op.type == LogicalOperatorType::LOGICAL_DISTINCT) {
			auto &distinct = op.Cast<LogicalDistinct>();
			auto part = make_uniq<LogicalDistinct>(distinct.distinct_type);
			for (auto &target : distinct.distinct_targets) {
				part->distinct_targets.push_back(target->Copy());
			}
			part->order_by = distinct.order_by ? distinct.order_by->Copy() : nullptr;
			return std::move(part);
		}
		return nullptr;
	}

	Place Aggregate(LogicalAggregate &aggregate, const Spread &below, string &reason) {
		auto spread = below.Through(aggregate.groups, aggregate.group_index);
		if (!spread.keys.empty() && aggregate.grouping_sets.size() <= 1) {
			return spread;
		}
		if (IsPartial(aggregate)) {
			return Spread{below.shards, {}};
		}
		auto whole = SplitAggregate(context, binder, aggregate);
		reason = whole.empty() ? "partial aggregates are merged" : whole + "() needs all rows of a group";
		return std::nullopt;
	}

	Place Join(LogicalOperator &op, vector<Place> &sides, string &reason) {
		bool compares = op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN;
		if (!compares && op.type != LogicalOperatorType::LOGICAL_ANY_JOIN && op.type != LogicalOperatorType::LOGICAL_CROSS_PRODUCT) {
			return std::nullopt;
		}
		if ((sides[0] && HasPart(*op.children[0])) || (sides[1] && HasPart(*op.children[1]))) {
			reason = "the other side of its join is not at the shards";
			return std::nullopt;
		}
		auto type = op.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT ? JoinType::INNER : op.Cast<LogicalJoin>().join_type;
		if (auto place = op.type != LogicalOperatorType::LOGICAL_CROSS_PRODUCT && sides[0] && sides[1]
		                     ? Colocated(op.Cast<LogicalJoin>(), *sides[0], *sides[1])
		                     : Place()) {
			return place;
		}
		idx_t rows[] = {op.children[0]->EstimateCardinality(context), op.children[1]->EstimateCardinality(context)};
		idx_t stays = !sides[0] || (sides[1] && rows[1] > rows[0]), moves = 1 - stays;
		if (!Distributes(type, stays)) {
			reason = "the join above it must know which rows have no partner at any shard";
			return std::nullopt;
		}
		if (rows[moves] > BROADCAST_ROWS_FREE && rows[moves] > rows[stays] / sides[stays]->shards) {
			reason = "the other side of its join is too large to broadcast";
			return std::nullopt;
		}
		Gather(op.children[moves], sides[moves], "it is broadcast to shards that are cut by another key");
		Broadcast(op.children[moves]);
		if (compares && type == JoinType::INNER) {
			for (auto &condition : op.Cast<LogicalComparisonJoin>().conditions) {
				auto &own = stays == 0 ? *condition.left : *condition.right, &other = stays == 0 ? *condition.right : *condition.left;
				if (IsEquality(condition) && sides[stays]->IsKey(own) && other.GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF) {
					sides[stays]->keys.insert(other.Cast<BoundColumnRefExpression>().binding);
				}
			}
		}
		return sides[stays];
	}

	bool HasPart(LogicalOperator &fragment) const {
		return AnyOperator(fragment, [&](LogicalOperator &op) { return PartOf(context, op); });
	}

	// Partners are at the same shard. Not for IN as a value, which is NULL when any shard has a NULL.
	static Place Colocated(LogicalJoin &join, const Spread &left, const Spread &right) {
		bool has_residual = join.type == LogicalOperatorType::LOGICAL_ANY_JOIN;
		auto equalities = has_residual ? JoinEqualities(join.Cast<LogicalAnyJoin>()) : vector<JoinCondition>();
		auto &conditions = has_residual ? equalities : join.Cast<LogicalComparisonJoin>().conditions;
		auto pairs_keys = [&](JoinCondition &condition) { return IsEquality(condition) && left.IsKey(*condition.left) && right.IsKey(*condition.right); };
		if (left.shards != right.shards || join.join_type == JoinType::MARK ||
		    std::none_of(conditions.begin(), conditions.end(), pairs_keys)) {
			return std::nullopt;
		}
		Spread spread{left.shards, {}};
		for (idx_t side : {0, 1}) {
			// A side that is filled up with NULLs has those at every shard.
			if (auto &keys = side == 0 ? left.keys : right.keys; Distributes(join.join_type, side)) {
				spread.keys.insert(keys.begin(), keys.end());
			}
		}
		return spread;
	}

	void Broadcast(Plan &plan) {
		auto input = make_uniq<LogicalEmptyResult>(make_uniq<LogicalDummyScan>(0));
		plan->ResolveOperatorTypes();
		input->bindings = plan->GetColumnBindings();
		input->return_types = plan->types;
		inputs[input.get()] = std::move(plan);
		plan = std::move(input);
	}

	// Ends a stage.
	void Gather(Plan &plan, const Place &place, const string &reason) {
		if (!place) {
			return;
		}
		Stage stage{&dispatcher, place->shards};
		stage.reason = reason;
		stage.keys = ShardKeys(*plan);
		auto rows = plan->EstimateCardinality(context);
		vector<Plan> own_inputs;
		Collect(*plan, stage, own_inputs);
		StageSerialization serialization;
		if (HasPart(*plan)) {
			WritePartStage(binder, plan, stage);
		} else {
			MemoryStream stream(Allocator::Get(context));
			WriteObject(stream, *plan);
			stage.plan.assign(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
		}
		if (plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			ExportStates(plan->Cast<LogicalAggregate>());
		}
		auto gather = MakeGather(*plan, std::move(stage));
		gather->SetEstimatedCardinality(rows);
		gather->children = std::move(own_inputs);
		plan = std::move(gather);
	}

	void Collect(LogicalOperator &op, Stage &stage, vector<Plan> &found) {
		bool has_input = false;
		for (auto &child : op.children) {
			if (child->type == LogicalOperatorType::LOGICAL_EMPTY_RESULT) {
				found.push_back(std::move(inputs.at(child.get())));
				has_input = true;
			} else {
				Collect(*child, stage, found);
			}
		}
		if (auto part = PartOf(context, op)) {
			stage.steps = part->steps;
		} else if (op.type == LogicalOperatorType::LOGICAL_GET) {
			auto &get = op.Cast<LogicalGet>();
			NoteScan(context, get, true);
			stage.versions.push_back(ShardingOf(get)->version);
			// Without keys no join is co-located, so this is the stage's only scan.
			if (ShardingOf(get)->is_spread) {
				stage.is_spread = true;
				stage.periods = ShardingOf(get)->periods.size();
				stage.keys = PeriodsOf(context, get);
			}
			stage.steps.push_back("scan " + get.bind_data->Cast<ScanBindData>().name);
		} else if (op.children.size() == 2) {
			stage.steps.push_back(has_input ? "broadcast join" : "co-located join");
		} else if (op.type != LogicalOperatorType::LOGICAL_PROJECTION) {
			stage.steps.push_back(Words(op));
		}
	}

	ClientContext &context;
	Binder &binder;
	const Dispatcher &dispatcher;
	// By what stands for them in their stage.
	unordered_map<LogicalOperator *, Plan> inputs;
};

void CutStages(OptimizerExtensionInput &input, Plan &plan) {
	Splitter(input).Run(plan);
}

} // namespace

bool Distributes(JoinType type, idx_t side) {
	switch (type) {
	case JoinType::INNER:
		return true;
	case JoinType::LEFT:
	case JoinType::SEMI:
	case JoinType::ANTI:
	case JoinType::MARK:
	case JoinType::SINGLE:
		return side == 0;
	case JoinType::RIGHT:
	case JoinType::RIGHT_SEMI:
	case JoinType::RIGHT_ANTI:
		return side == 1;
	default:
		return false;
	}
}

const Dispatcher &DispatcherOf(ClientContext &context) {
	for (auto &extension : OptimizerExtension::Iterate(context)) {
		if (extension.optimize_function == CutStages) {
			return static_cast<const Dispatcher &>(*extension.optimizer_info);
		}
	}
	throw InvalidInputException("LBX-5005: a dataset that is spread over workers cannot be read here");
}

} // namespace lbx

using namespace lbx;

void lbx_stages_install(duckdb_connection connection, const lbx_dispatcher *dispatcher) {
	OptimizerExtension extension;
	extension.optimizer_info = make_shared_ptr<Dispatcher>(*dispatcher);
	extension.optimize_function = CutStages;
	AddOptimizerExtension(*reinterpret_cast<Connection *>(connection)->context, std::move(extension));
}

void lbx_snapshot_set_shards(lbx_snapshot *snapshot, uint32_t count, uint32_t key, const char *version) {
	snapshot->snapshot->sharding = make_uniq<Sharding>(Sharding{count, key, version});
}

void lbx_snapshot_set_periods(lbx_snapshot *snapshot, const int64_t *numbers, const lbx_value_bounds *periods,
                              size_t count, const lbx_value_bounds *columns) {
	auto &sharding = *snapshot->snapshot->sharding;
	sharding.is_spread = true;
	for (idx_t i = 0; i < count; i++) {
		sharding.periods.push_back({numbers[i], {periods[i].min, periods[i].max, periods[i].has_nulls}});
	}
	for (idx_t i = 0; i < snapshot->snapshot->ColumnCount(); i++) {
		sharding.columns.push_back({columns[i].min, columns[i].max, columns[i].has_nulls});
	}
}

uint64_t lbx_snapshot_distinct(const lbx_snapshot *snapshot, uint32_t column) {
	auto statistics = snapshot->snapshot->ColumnStatistics(column);
	return statistics ? statistics->GetDistinctCount() : 0;
}
