// DuckDB's hash join with a residual condition. Building, spilling and the rows without a partner stay DuckDB's.
//
// For each pair with equal keys, DuckDB's join calls one match function for each further comparison. So each column
// that the residual reads is added as a comparison with NULL, which makes the join carry it. Their match functions are
// replaced by ones that collect the values, and that of one last comparison evaluates the residual.
#include "../functions/binding.hpp"
#include "Plugins/DuckDBScan/reveal.hpp"
#include "residual_joins.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/execution/operator/join/physical_hash_join.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/storage/temporary_memory_manager.hpp"

namespace lbx {
using namespace duckdb;

struct MatchFunctions {
	using Type = vector<MatchFunction> RowMatcher::*;
	friend Type MemberOf(MatchFunctions);
};
template struct Reveal<MatchFunctions, &RowMatcher::match_functions>;

namespace {

struct Residual {
	// It reads the columns below by their places.
	Bound condition;
	vector<LogicalType> types;
	vector<bool> is_of_build_side;
	idx_t key_count = 0;
};

// One thread's evaluation of a residual.
class ResidualMatcher {
public:
	ResidualMatcher(ClientContext &context, const Residual &residual)
		: context(context), residual(residual), executor(context, *residual.condition) {
		if (!residual.types.empty()) {
			pairs.Initialize(BufferAllocator::Get(context), residual.types);
		}
		for (auto &type : residual.types) {
			gathers.push_back(TupleDataCollection::GetGatherFunction(type));
		}
	}

	// A match function has no argument for a state, so the thread names its matcher while it probes.
	class Scope {
	public:
		explicit Scope(ResidualMatcher &matcher) : outer(std::exchange(current, &matcher)) {}
		~Scope() { current = outer; }

	private:
		ResidualMatcher *const outer;
	};

	static idx_t Match(Vector &probed, const TupleDataVectorFormat &, SelectionVector &candidates, const idx_t count,
	                   const TupleDataLayout &layout, Vector &rows, const idx_t column, const vector<MatchFunction> &,
	                   SelectionVector *rejected, idx_t &rejected_count) {
		auto &self = *current;
		auto place = column - self.residual.key_count;
		if (count == 0) {
			return 0;
		}
		if (place == self.residual.types.size()) {
			return self.Select(candidates, count, rejected, rejected_count);
		}
		auto &values = self.pairs.data[place];
		if (self.residual.is_of_build_side[place]) {
			auto &gather = self.gathers[place];
			gather.function(layout, rows, column, candidates, count, values, *FlatVector::IncrementalSelectionVector(),
			                nullptr, gather.child_functions);
		} else {
			values.Slice(probed, candidates, count);
		}
		return count;
	}

private:
	idx_t Select(SelectionVector &candidates, idx_t count, SelectionVector *rejected, idx_t &rejected_count) {
		// A long chain of equal keys without a match does not return to the pipeline.
		if (context.IsInterrupted()) {
			throw InterruptException();
		}
		pairs.SetCardinality(count);
		auto passed = executor.SelectExpression(pairs, passing);
		pairs.Reset();
		// The selection is in no particular order.
		bool is_match[STANDARD_VECTOR_SIZE];
		std::fill_n(is_match, count, passed == count);
		for (idx_t i = 0; passed < count && i < passed; i++) {
			is_match[passing.get_index(i)] = true;
		}
		idx_t kept = 0;
		for (idx_t i = 0; i < count; i++) {
			if (is_match[i]) {
				candidates.set_index(kept++, candidates.get_index(i));
			} else if (rejected) {
				rejected->set_index(rejected_count++, candidates.get_index(i));
			}
		}
		return kept;
	}

	static inline thread_local ResidualMatcher *current = nullptr;

	ClientContext &context;
	const Residual &residual;
	ExpressionExecutor executor;
	vector<TupleDataGatherFunction> gathers;
	DataChunk pairs;
	SelectionVector passing{idx_t(STANDARD_VECTOR_SIZE)};
};

// The first members of HashJoinGlobalSinkState, which DuckDB declares in no header. An upgrade must compare them.
struct HashJoinSinkPrefix : GlobalSinkState {
	const ClientContext *context;
	const PhysicalHashJoin *join;
	idx_t threads;
	unique_ptr<TemporaryMemoryState> memory;
	unique_ptr<JoinHashTable> table;
};

class ResidualHashJoin final : public PhysicalHashJoin {
public:
	using PhysicalHashJoin::PhysicalHashJoin;

	Residual residual;

	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override {
		auto state = PhysicalHashJoin::GetGlobalSinkState(context);
		auto &sink = reinterpret_cast<HashJoinSinkPrefix &>(*state);
		if (sink.context != &context || sink.join != this || &sink.table->conditions != &conditions) {
			throw InternalException("the state of DuckDB's hash join has an unknown layout");
		}
		for (auto matcher : {sink.table->row_matcher_probe.get(), sink.table->row_matcher_probe_no_match_sel.get()}) {
			for (auto &comparison : matcher->*MemberOf(MatchFunctions())) {
				comparison.function = ResidualMatcher::Match;
			}
		}
		return state;
	}

	unique_ptr<OperatorState> GetOperatorState(ExecutionContext &context) const override {
		return make_uniq<Probe>(PhysicalHashJoin::GetOperatorState(context), context.client, residual);
	}

	OperatorResultType ExecuteInternal(ExecutionContext &context, DataChunk &input, DataChunk &chunk,
	                                   GlobalOperatorState &global, OperatorState &state) const override {
		auto &probe = state.Cast<Probe>();
		ResidualMatcher::Scope scope(probe.matcher);
		return PhysicalHashJoin::ExecuteInternal(context, input, chunk, global, *probe.own);
	}

	// A join that has spilled probes its later partitions here.
	SourceResultType GetDataInternal(ExecutionContext &context, DataChunk &chunk,
	                                 OperatorSourceInput &input) const override {
		ResidualMatcher matcher(context.client, residual);
		ResidualMatcher::Scope scope(matcher);
		return PhysicalHashJoin::GetDataInternal(context, chunk, input);
	}

	InsertionOrderPreservingMap<string> ParamsToString() const override {
		auto shown = PhysicalHashJoin::ParamsToString();
		shown["Conditions"] = StringUtil::Join(conditions, residual.key_count, "\n", [](const JoinCondition &key) {
			return key.left->GetName() + " " + ExpressionTypeToOperator(key.comparison) + " " + key.right->GetName();
		});
		shown["Join Filter"] = residual.condition->GetName();
		return shown;
	}

private:
	struct Probe final : CachingOperatorState {
		Probe(unique_ptr<OperatorState> own, ClientContext &context, const Residual &residual)
			: own(std::move(own)), matcher(context, residual) {}

		void Finalize(const PhysicalOperator &op, ExecutionContext &context) override { own->Finalize(op, context); }

		const unique_ptr<OperatorState> own;
		ResidualMatcher matcher;
	};
};

// IS DISTINCT FROM is the one comparison that neither is hashed nor drops the rows with a NULL.
JoinCondition Placeholder(const LogicalType &type) {
	JoinCondition condition;
	condition.comparison = ExpressionType::COMPARE_DISTINCT_FROM;
	condition.left = make_uniq<BoundConstantExpression>(Value(type));
	condition.right = condition.left->Copy();
	return condition;
}

} // namespace

PhysicalOperator &PlanResidualHashJoin(PhysicalPlanGenerator &planner, LogicalJoin &join, vector<JoinCondition> keys,
                                       Bound condition) {
	auto left_width = join.children[0]->types.size();
	Residual residual;
	residual.key_count = keys.size();
	std::map<idx_t, idx_t> places;
	ExpressionIterator::VisitExpressionMutable<BoundReferenceExpression>(condition, [&](auto &column, Bound &) {
		auto [place, is_new] = places.emplace(column.index, places.size());
		if (is_new) {
			bool is_right = column.index >= left_width;
			auto &carrier = keys.emplace_back(Placeholder(column.return_type));
			(is_right ? carrier.right : carrier.left) =
				make_uniq<BoundReferenceExpression>(column.return_type, column.index - (is_right ? left_width : 0));
			residual.types.push_back(column.return_type);
			residual.is_of_build_side.push_back(is_right);
		}
		column.index = place->second;
	});
	keys.push_back(Placeholder(LogicalType::BOOLEAN));
	residual.condition = std::move(condition);
	auto &left = planner.CreatePlan(*join.children[0]);
	auto &right = planner.CreatePlan(*join.children[1]);
	auto &hashed =
		planner.Make<ResidualHashJoin>(join, left, right, std::move(keys), join.join_type, join.estimated_cardinality);
	hashed.Cast<ResidualHashJoin>().residual = std::move(residual);
	return hashed;
}

} // namespace lbx
