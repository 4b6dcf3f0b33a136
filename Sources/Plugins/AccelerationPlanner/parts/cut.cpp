// A part is cut where it gives a holder something to plan. A plain scan needs none: its conditions and partial
// aggregates are sent anyway (stages/split.cpp), which also joins it to rows that the holders must be sent.
#include "../stored/description.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "Plugins/DuckDBPostgres/passes/passes.hpp"
#include "Plugins/DuckDBPostgres/passes/row_policies.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "search.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// The holders of a spread dataset are sent the columns of a smaller dimension with an aggregate's terms, which also
// merge distinct counts and quantiles (operators/remote.cpp).
constexpr idx_t SPREAD_REPLICA_ROWS_MIN = 100'000;
// Of a computed column. With too few, partial aggregates are tried where they reduce little, which costs little.
constexpr idx_t ASSUMED_DISTINCT_VALUES = 100;

bool IsPolicyFilter(const LogicalOperator &op) {
	auto is_marked = [](const Bound &condition) { return IsCallOf(*condition, POLICY_MARKER); };
	return op.type == Op::LOGICAL_FILTER && std::any_of(op.expressions.begin(), op.expressions.end(), is_marked);
}

bool IsCorrelatedJoin(const LogicalOperator &op) {
	return op.type == Op::LOGICAL_DEPENDENT_JOIN || op.type == Op::LOGICAL_DELIM_JOIN;
}

bool ReadsLists(LogicalOperator &op) {
	return op.type == Op::LOGICAL_UNNEST ||
	       (op.type == Op::LOGICAL_GET && op.Cast<LogicalGet>().function.name == "unnest");
}

bool GroupsRows(LogicalOperator &op) {
	return op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || op.type == Op::LOGICAL_DISTINCT;
}

bool CombinesRows(LogicalOperator &op) {
	return op.children.size() > 1 || op.type == Op::LOGICAL_WINDOW || ReadsLists(op);
}

// Empty for an operator that EXPLAIN does not name.
string StepOf(LogicalOperator &op, const PlacementSearch &search) {
	if (auto scan = ScanOf(op)) {
		return (scan->entry->Shards() ? "scan " : "replica of ") + scan->name;
	}
	if (op.children.size() == 2) {
		bool is_colocated = search.Of(*op.children[0])->sharding && search.Of(*op.children[1])->sharding;
		return IsCorrelatedJoin(op) ? "correlated subquery" : is_colocated ? "co-located join" : "join";
	}
	bool is_named = GroupsRows(op) || op.type == Op::LOGICAL_WINDOW || op.type == Op::LOGICAL_UNNEST;
	return is_named ? StringUtil::Lower(StringUtil::Replace(LogicalOperatorToString(op.type), "_", " ")) : "";
}

void FoldClockCalls(ClientContext &context, Bound &expression) {
	if (IsClockCall(*expression)) {
		auto position = expression->GetQueryLocation();
		expression = make_uniq<BoundConstantExpression>(ExpressionExecutor::EvaluateScalar(context, *expression));
		// The dialect tells by it whether a cast around it was written.
		expression->SetQueryLocation(position);
		expression->SetAlias(CLOCK_VALUE);
	}
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { FoldClockCalls(context, child); });
}

class Cutter {
public:
	explicit Cutter(RuleContext &context) : context(context), search(context) {}

	void Run() {
		Visit(context.root, false);
		if (!search.obstacle.empty()) {
			// That kind has no words of its own.
			context.Decline({Obstacle::FEW_ROWS, search.obstacle});
		}
	}

private:
	// `is_joined`: the rows meet others that the shards can be sent, which takes plain scans.
	void Visit(LogicalPlan &plan, bool is_joined) {
		auto &op = *plan;
		if (auto rows = search.Of(op); rows && !rows->awaits_filter) {
			if (rows->sharding && IsWorthCutting(op, *rows, is_joined)) {
				Cut(plan, *rows);
			}
			return;
		}
		// A holder knows hidden rows by the policy's filter, so no part may end below one.
		if (IsPolicyFilter(op)) {
			return;
		}
		auto input = op.type == Op::LOGICAL_FILTER ? search.Of(*op.children[0]) : nullptr;
		if (input && input->sharding && IsWorthCutting(*op.children[0], *input, is_joined)) {
			SplitFilter(op);
		}
		for (idx_t side = 0; side < (IsCorrelatedJoin(op) ? 1 : op.children.size()); side++) {
			bool passes = op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_PROJECTION;
			Visit(op.children[side], passes ? is_joined : JoinsAtShards(op, side));
		}
	}

	bool JoinsAtShards(LogicalOperator &op, idx_t side) const {
		if (JoinTypeOf(op) == JoinType::INVALID || IsCorrelatedJoin(op)) {
			return false;
		}
		auto other = search.Of(*op.children[1 - side]);
		return Distributes(JoinTypeOf(op), side) || (other && other->sharding);
	}

	static bool IsWorthCutting(LogicalOperator &plan, const Placement &rows, bool is_joined) {
		if (!rows.sharding->is_spread) {
			return is_joined ? AnyOperator(plan, IsCorrelatedJoin)
			                 : AnyOperator(plan, CombinesRows) || AnyOperator(plan, GroupsRows);
		}
		auto is_large_replica = [](LogicalOperator &op) {
			return ScanOf(op) && !ScanOf(op)->entry->Shards() &&
			       ScanOf(op)->Hold()->RowCount() >= SPREAD_REPLICA_ROWS_MIN;
		};
		return !is_joined && (AnyOperator(plan, ReadsLists) || AnyOperator(plan, is_large_replica));
	}

	// Moves the conditions that can be shipped into a filter below. One that may fail stays behind those before it.
	void SplitFilter(LogicalOperator &filter) {
		LogicalFilter::SplitPredicates(filter.expressions);
		auto lower = make_uniq<LogicalFilter>();
		for (auto &condition : std::exchange(filter.expressions, {})) {
			bool moves = search.CanShip(*condition) && (filter.expressions.empty() || ComparesColumns(*condition));
			(moves ? lower->expressions : filter.expressions).push_back(std::move(condition));
		}
		context.Changed();
		if (filter.expressions.empty()) {
			filter.expressions.push_back(make_uniq<BoundConstantExpression>(Value(true)));
		}
		if (!lower->expressions.empty()) {
			PutAbove(filter.children[0], std::move(lower));
			search.AddFilter(*filter.children[0]);
		}
	}

	// Its statement will be read again with wider decimals, which only this worker can do.
	bool LosesDigits(LogicalPlan &plan) const {
		Optimizer optimizer(context.binder, context.context);
		OptimizerExtensionInput input{context.context, optimizer, nullptr};
		try {
			return RejectLostDigits(input, plan), false;
		} catch (const Exception &) {
			return std::exchange(DialectState::Of(context.context)->loses_digits, false);
		}
	}

	void Cut(LogicalPlan &plan, const Placement &rows) {
		if (ReadsOuterColumns(*plan) || LosesDigits(plan)) {
			return;
		}
		EachOperator(*plan, [&](LogicalOperator &op) {
			auto own = ScanOf(op) ? ScanOf(op)->entry->Shards() : nullptr;
			LBX_INVARIANT(!own || own == rows.sharding ||
			                  (own->count == rows.sharding->count && !own->is_spread && !rows.sharding->is_spread),
			              "the scans of a part are placed alike");
		});
		context.FindLiveness();
		auto before = plan->GetColumnBindings();
		vector<Bound> outputs = ColumnsOfPlan(*plan), read;
		for (auto &output : outputs) {
			if (context.liveness->IsRead(*plan, ColumnOf(*output)->binding)) {
				read.push_back(std::move(output));
			} else {
				output = make_uniq<BoundConstantExpression>(Value(output->return_type));
			}
		}
		if (read.empty()) {
			read.push_back(make_uniq<BoundConstantExpression>(Value(true)));
		}
		auto facts = FactsOf(*plan, read, rows);
		auto part = Describe(*plan, rows);
		auto &catalog = FirstScan(*plan).entry->catalog.Cast<RelationCatalog>();
		// It stays, so that no new operator gets the address of one that has a placement.
		auto &taken = removed.emplace_back(std::move(plan));
		PutAbove(taken, make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), std::move(read)));
		Write(*taken, part);
		plan = MakePartScan(context.binder, catalog, std::move(part), facts);
		auto columns = ColumnsOfPlan(*plan);
		for (idx_t i = 0, next = 0; i < outputs.size(); i++) {
			outputs[i] = std::move(outputs[i] ? outputs[i] : columns[next++]);
		}
		PutAbove(plan, make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), std::move(outputs)));
		RenameColumns(*context.root, before, plan->GetColumnBindings(), plan.get());
		context.Applied();
	}

	static ScanBindData &FirstScan(LogicalOperator &plan) {
		ScanBindData *first = nullptr;
		AnyOperator(plan, [&](LogicalOperator &op) { return (first = ScanOf(op)) && first->entry->Shards(); });
		return *first;
	}

	static shared_ptr<Snapshot> FactsOf(LogicalOperator &plan, const vector<Bound> &columns, const Placement &rows) {
		idx_t count = 0;
		EachOperator(plan, [&](LogicalOperator &op) {
			count = ScanOf(op) ? MaxValue(count, ScanOf(op)->Hold()->RowCount()) : count;
		});
		vector<LogicalType> types;
		vector<idx_t> distinct;
		auto sharding = make_uniq<Sharding>(Sharding{rows.sharding->count, DConstants::INVALID_INDEX});
		for (auto &column : columns) {
			auto origin = OriginOf(plan, *column);
			distinct.push_back(origin.scan ? origin.DistinctValues() : ASSUMED_DISTINCT_VALUES);
			sharding->key = rows.IsKey(*column) && !rows.sharding->is_spread ? types.size() : sharding->key;
			types.push_back(column->return_type);
		}
		// A join may give more rows than its inputs have, so nothing must follow from a small number.
		auto facts = Snapshot::Estimated(std::move(types), distinct, MaxValue<idx_t>(count, STANDARD_VECTOR_SIZE * 8));
		facts->not_null.assign(columns.size(), false);
		facts->dataset.id = "part of " + FirstScan(plan).Hold()->dataset.id;
		facts->sharding = std::move(sharding);
		return facts;
	}

	Part Describe(LogicalOperator &plan, const Placement &rows) {
		Part part;
		AddSteps(plan, part.steps);
		part.is_spread = rows.sharding->is_spread;
		part.periods = rows.sharding->periods.size();
		part.keys = rows.wanted.value_or(vector<uint64_t>());
		for (idx_t i = 0; !rows.wanted && i < part.periods; i++) {
			part.keys.push_back(uint64_t(rows.sharding->periods[i].first));
		}
		part.versions = {rows.sharding->version};
		auto &state = context.state;
		part.header.is_trusted = HasTrustedSQL(context.context);
		part.header.trusted_tables.assign(state.facts->trusted_tables.begin(), state.facts->trusted_tables.end());
		part.header.disabled_rewrites.assign(state.disabled_rewrites.begin(), state.disabled_rewrites.end());
		if (!state.stored) {
			part.header.disabled_rewrites.push_back("stored subquery");
		}
		return part;
	}

	void AddSteps(LogicalOperator &op, vector<string> &steps) const {
		for (auto &child : op.children) {
			AddSteps(*child, steps);
		}
		if (auto step = StepOf(op, search); !step.empty()) {
			steps.push_back(std::move(step));
		}
	}

	void Write(LogicalOperator &plan, Part &part) {
		EachExpression(plan, [&](Bound &expression) { FoldClockCalls(context.context, expression); });
		// A policy may also be on a view, or read other relations.
		std::set<LogicalOperator *> below_policies;
		EachOperator(plan, [&](LogicalOperator &op) {
			if (IsPolicyFilter(op)) {
				EachOperator(op, [&](LogicalOperator &below) { below_policies.insert(&below); });
			}
		});
		auto &header = part.header;
		MemoryStream stream(Allocator::Get(context.context));
		StageSerialization serialization;
		part.values = TakePartValues(context.binder, plan, IsPolicyFilter);
		WriteBoundPlan(stream, plan, [&](LogicalGet &get) {
			auto &scan = *ScanOf(get);
			auto &known = header.relations;
			idx_t number = std::find(known.begin(), known.end(), RelationKey(scan)) - known.begin();
			if (number == known.size()) {
				known.push_back(RelationKey(scan));
				header.are_restricted.push_back(false);
				part.versions.push_back(scan.entry->Shards() ? scan.entry->Shards()->version
				                                             : search.ReplicaVersion(scan));
			}
			header.are_restricted[number] |= HasRowPolicy(context.context, scan) || below_policies.count(&get);
			NoteScan(context.context, get, true);
			return uint32_t(number);
		});
		part.plan.assign(const_char_ptr_cast(stream.GetData()), stream.GetPosition());
		header.shape = ShapeHash(plan);
	}

	RuleContext &context;
	PlacementSearch search;
	std::deque<LogicalPlan> removed;
};

} // namespace

void CutParts(RuleContext &context) {
	auto &state = context.state;
	auto &plan = *context.root;
	auto dialect = DialectState::Of(context.context);
	// A page's locked filters hide rows without a policy's marker, so a part could end below one.
	if (state.part != LBX_PLAN_WHOLE || state.extraction || !state.facts->HasRowsElsewhere() || !ReadsShards(plan) ||
	    HasLockedFilters(context.context) || dialect->likeness != DialectState(nullptr).likeness) {
		return;
	}
	idx_t groupings = 0;
	EachOperator(plan, [&](LogicalOperator &op) { groupings += GroupsRows(op); });
	if (groupings < 2 && !AnyOperator(plan, CombinesRows)) {
		return;
	}
	bool has_long_list = false;
	EachExpression(plan, [&](Bound &expression) {
		has_long_list = has_long_list || AnyPart(*expression, [](auto &part) { return LongListOf(part) != nullptr; });
	});
	// NarrowHolders chooses the shards and periods to ask by IN.
	if (has_long_list) {
		ExpandLongLists(plan);
		context.Changed();
	}
	Cutter(context).Run();
}

} // namespace lbx
