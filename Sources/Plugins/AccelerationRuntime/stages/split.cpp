// Cuts an optimised plan into stages. From each scan of a sharded relation upwards, an operator joins the stage as long
// as it needs no row of another shard (placement.hpp). The first one that does stays here, with a part of its work
// below it where it has one: partial aggregates, each shard's best rows.
//
// The other side of a join is computed here and sent to every shard, so tables and streams are read at the statement's
// one snapshot. Rows never go from shard to shard. A part that holders plan themselves (parts.hpp) is a scan here, and
// is joined to nothing at the shards.
#include "Plugins/AccelerationBasics/facts/facts.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "parts.hpp"
#include "placement.hpp"

#include "duckdb/optimizer/optimizer.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Sending so few rows costs less than asking.
constexpr idx_t BROADCAST_ROWS_FREE = 10000;

// None: it runs here.
using Place = std::optional<Placement>;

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
		auto is_sharded = [](LogicalOperator &op) { return ScanOf(op) && ScanOf(op)->entry->Shards(); };
		LBX_INVARIANT(!RunsCostlyChecks() || !AnyOperator(*plan, is_sharded), "each scan of shards is in a stage");
		for (auto &[stand_in, input] : inputs) {
			LBX_INVARIANT(!input, "each broadcast side of a join is the input of a stage");
		}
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
		if (!ShardingOf(get)) {
			return std::nullopt;
		}
		auto rows = PlaceScan(get);
		rows.is_optimized = true;
		// The holders of a spread dataset always send partial aggregates, also of groups by its time.
		if (rows.sharding->is_spread) {
			rows.keys.clear();
		}
		return rows;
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

	Place Unary(LogicalOperator &op, const Placement &below, string &reason) {
		if (auto place = PlaceUnary(op, below)) {
			return place;
		}
		if (op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
			return Aggregate(op.Cast<LogicalAggregate>(), below, reason);
		}
		if (op.type == LogicalOperatorType::LOGICAL_EXPLAIN) {
			reason = "these are the statement's rows";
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

	// Of one whose groups have rows at several shards.
	Place Aggregate(LogicalAggregate &aggregate, const Placement &below, string &reason) {
		if (IsPartial(aggregate)) {
			return Placement{below.sharding, true};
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
		if (auto place = sides[0] && sides[1] ? PlaceJoin(op, *sides[0], *sides[1]) : Place()) {
			return place;
		}
		idx_t rows[] = {op.children[0]->EstimateCardinality(context), op.children[1]->EstimateCardinality(context)};
		idx_t stays = !sides[0] || (sides[1] && rows[1] > rows[0]), moves = 1 - stays;
		const Placement whole;
		auto place = PlaceJoin(op, stays == 0 ? *sides[0] : whole, stays == 1 ? *sides[1] : whole);
		if (!place) {
			reason = "the join above it must know which rows have no partner at any shard";
			return std::nullopt;
		}
		if (rows[moves] > BROADCAST_ROWS_FREE && rows[moves] > rows[stays] / place->sharding->count) {
			reason = "the other side of its join is too large to broadcast";
			return std::nullopt;
		}
		Gather(op.children[moves], sides[moves], "it is broadcast to shards that are cut by another key");
		Broadcast(op.children[moves]);
		return place;
	}

	bool HasPart(LogicalOperator &fragment) const {
		return AnyOperator(fragment, [&](LogicalOperator &op) { return PartOf(context, op); });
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
		Stage stage{&dispatcher, place->sharding->count};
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
			LBX_INVARIANT(ShardingOf(get) && ShardingOf(get)->count == stage.shards && !stage.is_spread &&
			                  (!ShardingOf(get)->is_spread || stage.versions.empty()),
			              "the scans of a stage are placed alike");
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
			auto is_whole = [&](idx_t side) {
				return op.children[side]->type == LogicalOperatorType::LOGICAL_EMPTY_RESULT;
			};
			LBX_INVARIANT(has_input ? Distributes(JoinTypeOf(op), is_whole(0)) : JoinTypeOf(op) != JoinType::MARK,
			              "a join in a stage says nothing of rows that other shards have");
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
