// A hash join on equal keys whose table is as large as its rows. DuckDB's has 16 partitions, each with a block of its
// own, and a further pipeline and tasks for each join. The build side is one growing chunk, which cannot spill.
#include "small_results.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/execution/operator/join/physical_hash_join.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"

namespace lbx::small {
using namespace duckdb;

namespace {

// Computes the keys of one side, as flat vectors, and their hashes.
struct JoinKeys {
	JoinKeys(ClientContext &context, const vector<JoinCondition> &conditions, bool is_left) : executor(context) {
		vector<LogicalType> types;
		for (auto &condition : conditions) {
			auto &key = is_left ? *condition.left : *condition.right;
			executor.AddExpression(key);
			types.push_back(key.return_type);
		}
		values.Initialize(context, types);
	}

	void Compute(DataChunk &input) {
		values.Reset();
		executor.Execute(input, values);
		values.Flatten();
		values.Hash(hashes);
	}

	ExpressionExecutor executor;
	DataChunk values;
	Vector hashes{LogicalType::HASH};
};

class JoinTable final : public GlobalSinkState {
public:
	// A bucket chains the first row of each key, and that row chains the others with its key.
	struct Link {
		sel_t next_key, next_equal, first;
		// Of a key's first row.
		std::atomic<bool> is_found{false};
	};

	JoinTable(ClientContext &context, const vector<JoinCondition> &conditions, const vector<LogicalType> &types)
		: allocator(BufferAllocator::Get(context)), conditions(conditions) {
		rows.Initialize(allocator, types);
		for (auto &condition : conditions) {
			auto type = condition.right->return_type.InternalType();
			widths.push_back(type == PhysicalType::VARCHAR ? 0 : GetTypeIdSize(type));
		}
	}

	// After the last row.
	void Index() {
		none = NumericCast<sel_t>(rows.size());
		AppendNulls();
		mask = NextPowerOfTwo(2 * idx_t(none) + 1) - 1;
		memory = allocator.Allocate(none * sizeof(Link) + (mask + 1) * sizeof(sel_t));
		links = reinterpret_cast<Link *>(memory.get());
		buckets = reinterpret_cast<sel_t *>(links + none);
		hashes = FlatVector::GetData<hash_t>(rows.data.back());
		std::fill_n(buckets, mask + 1, none);
		for (sel_t row = 0; row < none; row++) {
			auto &link = *new (links + row) Link{none, none, row};
			if (!CanMatch(row)) {
				continue;
			} else if (auto first = Find(rows, row, hashes[row]); first != none) {
				link.first = first;
				link.next_equal = std::exchange(links[first].next_equal, row);
				continue;
			}
			link.next_key = std::exchange(buckets[hashes[row] & mask], row);
		}
	}

	// The first row with the key that `keys` has at `position`, or `none`.
	sel_t Find(DataChunk &keys, idx_t position, hash_t hash) {
		auto row = buckets[hash & mask];
		while (row != none && (hashes[row] != hash || !HasKey(row, keys, position))) {
			row = links[row].next_key;
		}
		return row;
	}

	std::mutex adding;
	// The keys, the other columns, and the hash.
	DataChunk rows;
	// The number of rows, and the place of one more that is all NULL.
	sel_t none = 0;
	Link *links = nullptr;

private:
	void AppendNulls() {
		DataChunk nulls;
		nulls.InitializeEmpty(rows.GetTypes());
		for (auto &column : nulls.data) {
			column.Reference(Value(column.GetType()));
		}
		nulls.SetCardinality(1);
		rows.Append(nulls, true);
	}

	bool CanMatch(sel_t row) {
		for (idx_t key = 0; key < conditions.size(); key++) {
			if (conditions[key].comparison == ExpressionType::COMPARE_EQUAL &&
			    !FlatVector::Validity(rows.data[key]).RowIsValid(row)) {
				return false;
			}
		}
		return true;
	}

	bool HasKey(sel_t row, DataChunk &keys, idx_t position) {
		for (idx_t key = 0; key < widths.size(); key++) {
			auto &own = rows.data[key], &other = keys.data[key];
			bool has_value = FlatVector::Validity(own).RowIsValid(row);
			if (has_value != FlatVector::Validity(other).RowIsValid(position) ||
			    (has_value && !AreEqual(widths[key], own, row, other, position))) {
				return false;
			}
		}
		return true;
	}

	static bool AreEqual(idx_t width, Vector &one, idx_t row, Vector &other, idx_t position) {
		return width == 0 ? FlatVector::GetData<string_t>(one)[row] == FlatVector::GetData<string_t>(other)[position]
		                  : memcmp(one.GetData() + row * width, other.GetData() + position * width, width) == 0;
	}

	Allocator &allocator;
	const vector<JoinCondition> &conditions;
	// Of the keys, in bytes; 0 for a text.
	vector<idx_t> widths;
	AllocatedData memory;
	sel_t *buckets = nullptr;
	const hash_t *hashes = nullptr;
	hash_t mask = 0;
};

struct BuildingThread final : LocalSinkState {
	BuildingThread(ClientContext &context, const vector<JoinCondition> &conditions)
		: keys(context, conditions, false) {}

	JoinKeys keys;
};

struct ProbingThread final : CachingOperatorState {
	ProbingThread(ClientContext &context, const vector<JoinCondition> &conditions) : keys(context, conditions, true) {}

	JoinKeys keys;
	// For each row of the input, the next of its partners. Those before `position` are done.
	sel_t partners[STANDARD_VECTOR_SIZE];
	idx_t position = 0;
	bool has_partners = false;
	SelectionVector left{STANDARD_VECTOR_SIZE}, right{STANDARD_VECTOR_SIZE};
};

struct BuildSideScan final : GlobalSourceState {
	sel_t next = 0;
	SelectionVector rows{STANDARD_VECTOR_SIZE};
};

class PhysicalSmallJoin final : public PhysicalComparisonJoin {
public:
	PhysicalSmallJoin(PhysicalPlan &plan, LogicalOperator &result, PhysicalHashJoin &join)
		: PhysicalComparisonJoin(plan, result, PhysicalOperatorType::EXTENSION, std::move(join.conditions),
	                             join.join_type, join.estimated_cardinality),
		  stored_columns(join.payload_columns.col_idxs), right_columns(join.rhs_output_columns.col_idxs) {
		if (join_type != JoinType::RIGHT_SEMI && join_type != JoinType::RIGHT_ANTI) {
			left_columns = join.lhs_output_columns.col_idxs;
		}
		for (auto &condition : conditions) {
			row_types.push_back(condition.right->return_type);
		}
		row_types.insert(row_types.end(), join.payload_columns.col_types.begin(), join.payload_columns.col_types.end());
		row_types.push_back(LogicalType::HASH);
		children.push_back(join.children[0]);
		children.push_back(join.children[1]);
		caching_supported = false;
	}

	string GetName() const override { return "SMALL_HASH_JOIN"; }

	bool IsSink() const override { return true; }
	bool ParallelSink() const override { return true; }
	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override {
		return make_uniq<JoinTable>(context, conditions, row_types);
	}
	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		return make_uniq<BuildingThread>(context.client, conditions);
	}

	SinkResultType Sink(ExecutionContext &, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &keys = input.local_state.Cast<BuildingThread>().keys;
		keys.Compute(chunk);
		DataChunk added;
		added.InitializeEmpty(row_types);
		for (idx_t i = 0; i + 1 < row_types.size(); i++) {
			added.data[i].Reference(i < conditions.size() ? keys.values.data[i]
			                                              : chunk.data[stored_columns[i - conditions.size()]]);
		}
		added.data.back().Reference(keys.hashes);
		added.SetCardinality(chunk);
		auto &table = input.global_state.Cast<JoinTable>();
		std::lock_guard<std::mutex> guard(table.adding);
		table.rows.Append(added, true);
		return SinkResultType::NEED_MORE_INPUT;
	}

	SinkFinalizeType Finalize(Pipeline &, Event &, ClientContext &, OperatorSinkFinalizeInput &input) const override {
		auto &table = input.global_state.Cast<JoinTable>();
		table.Index();
		return IsEmpty(table) ? SinkFinalizeType::NO_OUTPUT_POSSIBLE : SinkFinalizeType::READY;
	}

	bool ParallelOperator() const override { return true; }
	unique_ptr<OperatorState> GetOperatorState(ExecutionContext &context) const override {
		return make_uniq<ProbingThread>(context.client, conditions);
	}

	OperatorResultType ExecuteInternal(ExecutionContext &, DataChunk &input, DataChunk &chunk, GlobalOperatorState &,
	                                   OperatorState &own) const override {
		auto &table = sink_state->Cast<JoinTable>();
		auto &probe = own.Cast<ProbingThread>();
		if (IsEmpty(table)) {
			return OperatorResultType::FINISHED;
		} else if (!probe.has_partners) {
			FindPartners(table, input, probe);
		}
		auto count = NextPairs(table, input.size(), probe);
		for (idx_t i = 0; i < left_columns.size() && count > 0; i++) {
			chunk.data[i].Slice(input.data[left_columns[i]], probe.left, count);
		}
		EmitRight(table, probe.right, count, chunk);
		probe.has_partners = probe.position < input.size();
		return probe.has_partners ? OperatorResultType::HAVE_MORE_OUTPUT : OperatorResultType::NEED_MORE_INPUT;
	}

	// The rows of the build side that have found no partner, or in a semi join those that have.
	bool IsSource() const override { return PropagatesBuildSide(join_type); }
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &) const override {
		return make_uniq<BuildSideScan>();
	}
	ProgressData GetProgress(ClientContext &, GlobalSourceState &) const override { return {0, 1}; }

	SourceResultType GetDataInternal(ExecutionContext &, DataChunk &chunk, OperatorSourceInput &input) const override {
		auto &table = sink_state->Cast<JoinTable>();
		auto &scan = input.global_state.Cast<BuildSideScan>();
		idx_t count = 0;
		for (; scan.next < table.none && count < STANDARD_VECTOR_SIZE; scan.next++) {
			if (table.links[table.links[scan.next].first].is_found == (join_type == JoinType::RIGHT_SEMI)) {
				scan.rows.set_index(count++, scan.next);
			}
		}
		for (idx_t i = 0; i < left_columns.size(); i++) {
			chunk.data[i].Reference(Value(types[i]));
		}
		EmitRight(table, scan.rows, count, chunk);
		return count > 0 ? SourceResultType::HAVE_MORE_OUTPUT : SourceResultType::FINISHED;
	}

private:
	bool IsEmpty(const JoinTable &table) const { return table.none == 0 && EmptyResultIfRHSIsEmpty(); }

	void FindPartners(JoinTable &table, DataChunk &input, ProbingThread &probe) const {
		probe.keys.Compute(input);
		auto hashes = FlatVector::GetData<hash_t>(probe.keys.hashes);
		for (idx_t row = 0; row < input.size(); row++) {
			auto first = probe.partners[row] = table.Find(probe.keys.values, row, hashes[row]);
			if (first != table.none) {
				table.links[first].is_found.store(true, std::memory_order_relaxed);
			}
		}
		probe.position = 0;
	}

	// Fills `probe.left` and `probe.right`, and returns how many they have.
	idx_t NextPairs(const JoinTable &table, idx_t input_rows, ProbingThread &probe) const {
		bool gives_pairs = join_type == JoinType::INNER || IsLeftOuterJoin(join_type) || join_type == JoinType::RIGHT;
		bool gives_matched = gives_pairs || join_type == JoinType::SEMI;
		bool gives_unmatched = IsLeftOuterJoin(join_type) || join_type == JoinType::ANTI;
		idx_t count = 0;
		while (probe.position < input_rows && count < STANDARD_VECTOR_SIZE) {
			auto &partner = probe.partners[probe.position];
			if (partner == table.none ? gives_unmatched : gives_matched) {
				probe.left.set_index(count, probe.position);
				probe.right.set_index(count++, partner);
			}
			partner = partner != table.none && gives_pairs ? table.links[partner].next_equal : table.none;
			probe.position += partner == table.none;
		}
		return count;
	}

	void EmitRight(JoinTable &table, const SelectionVector &rows, idx_t count, DataChunk &chunk) const {
		for (idx_t i = 0; i < right_columns.size() && count > 0; i++) {
			chunk.data[left_columns.size() + i].Slice(table.rows.data[right_columns[i]], rows, count);
		}
		chunk.SetCardinality(count);
	}

	// Of the right input, those that the table has after its keys.
	const vector<idx_t> stored_columns;
	// What is given out: columns of the left input, and then of the table.
	vector<idx_t> left_columns;
	const vector<idx_t> right_columns;
	vector<LogicalType> row_types;
};

// Equal floats and intervals need not have the same bytes.
bool ComparesBytes(const JoinCondition &condition) {
	auto type = condition.left->return_type.InternalType();
	return (condition.comparison == ExpressionType::COMPARE_EQUAL ||
	        condition.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM) &&
	       type == condition.right->return_type.InternalType() &&
	       (TypeIsInteger(type) || type == PhysicalType::BOOL || type == PhysicalType::VARCHAR);
}

} // namespace

PhysicalOperator &WithSmallJoin(PhysicalPlanGenerator &planner, PhysicalOperator &op) {
	// A subclass has a further condition.
	if (typeid(op) != typeid(PhysicalHashJoin)) {
		return op;
	}
	auto &join = op.Cast<PhysicalHashJoin>();
	auto &stored = join.payload_columns.col_types;
	if (join.join_type == JoinType::MARK || join.join_type == JoinType::SINGLE ||
	    !std::all_of(join.conditions.begin(), join.conditions.end(), ComparesBytes) ||
	    !std::all_of(stored.begin(), stored.end(), [](auto &type) {
			return TypeIsConstantSize(type.InternalType()) || type.InternalType() == PhysicalType::VARCHAR;
		})) {
		return op;
	}
	LogicalDummyScan result(0);
	result.types = join.types;
	return planner.Make<PhysicalSmallJoin>(result, join);
}

} // namespace lbx::small
