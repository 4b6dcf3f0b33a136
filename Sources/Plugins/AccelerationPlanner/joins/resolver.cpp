// Finds the index by which one input of a join is looked up. Indexes that more statements can share are tried first:
// those without conditions, and with one key. What an index leaves out of the join's condition is tested afterwards, on
// the looked-up columns.
#include "Plugins/AccelerationBasics/lookups/join_index.hpp"
#include "join_inputs.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// An index with conditions may serve one statement only, so it must cost little beside the fact.
constexpr idx_t CHEAP_DIMENSION_ROWS = 250'000, FACT_ROWS_PER_FILTERED_ROW = 8;
// Of a larger dimension a filter must leave few rows. Without an index it may read so many, or as many as the fact has.
constexpr idx_t FILTERED_SCAN_ROWS = 4'000'000;

// To each scan whose rows pass, repeat or are dropped by their own values, and are never filled in.
void CollectPaths(unique_ptr<LogicalOperator> &plan, vector<Path> &paths) {
	if (ScanOf(*plan)) {
		paths.push_back({&plan});
		return;
	}
	auto first = paths.size();
	for (idx_t side = 0; side < plan->children.size(); side++) {
		if (PassesRows(*plan, side) && !FillsWithNulls(*plan, side)) {
			CollectPaths(plan->children[side], paths);
		}
	}
	for (auto i = first; i < paths.size(); i++) {
		paths[i].push_back(&plan);
	}
}

} // namespace

class JoinTree::Resolver {
public:
	Resolver(JoinTree &fact, Input &input) : fact(fact), search(fact.search), input(input) {
		LogicalJoin::GetTableReferences(**input.plan, input.tables);
		auto is_of_fact = [&](const Expression &side) { return fact.IsOfScan(side) && Varies(side); };
		auto is_of_input = [&](const Expression &side) { return IsOfInput(side); };
		for (auto &condition : input.kind == Input::INNER ? fact.common : input.conditions) {
			if (!condition.is_settled) {
				auto &part = parts.emplace_back(Part{&condition, fact.Inline(*condition.expression)});
				part.comparison = ComparisonOf(*part.inlined, is_of_fact, is_of_input);
			}
		}
	}

	bool Run() {
		auto compares = [](const Part &part) { return part.comparison.has_value(); };
		if (std::none_of(parts.begin(), parts.end(), compares) || (input.kind != Input::INNER && !ReadsNothingElse())) {
			return false;
		}
		vector<Path> paths;
		CollectPaths(*input.plan, paths);
		auto resolves = [&](Path &path) { return Open(std::move(path)) && (TryIndexes() || DeclineKeys()); };
		return std::any_of(paths.begin(), paths.end(), resolves) || (OpenDerived() && TryIndexes()) ||
		       (paths.empty() && Decline(Obstacle::UNGROUPED_SUBQUERY));
	}

private:
	struct Part {
		Condition *condition;
		// With the input's own bindings still in it.
		Bound inlined;
		std::optional<JoinComparison> comparison;
	};
	// Which conditions a lookup applies: none, those inside the input, or also the join's on the input alone. SHARED
	// is INSIDE over the index of all rows.
	enum class Filters { NONE, SHARED, INSIDE, ALL };
	struct Choice {
		vector<Part *> keys;
		Part *from = nullptr, *until = nullptr;
		Filters filters = Filters::NONE;
		bool allows_duplicates = false;

		// What the validity range is compared with; null without one.
		const Expression *Point() const { return from || until ? (from ? from : until)->comparison->fact : nullptr; }
	};

	bool Decline(const Obstacle &obstacle) const {
		return NoteRewrite(search.context, parts::JOIN_INDEX, obstacle), false;
	}

	bool DeclineKeys() {
		if (is_deferred) {
			return Decline({Obstacle::DEFERRED_INDEX, scan->name});
		}
		return Decline({KeyChoices().empty() ? Obstacle::NO_JOIN_KEY : Obstacle::JOIN_KEY_REPEATS, scan->name});
	}

	// A lookup by a key that simplifies to a constant would be folded, and keep the value of its first snapshot.
	bool Varies(const Expression &key) const {
		if (key.IsScalar() || ColumnOf(key)) {
			return !key.IsScalar();
		}
		return !Simplified(key.Copy())->IsScalar();
	}

	bool IsOfInput(const Expression &inlined) const {
		bool is_own = !inlined.IsScalar();
		EachColumn(inlined, [&](auto &column) { is_own &= input.tables.count(column.binding.table_index) > 0; });
		return is_own;
	}

	bool ReadsNothingElse() const {
		bool is_known = true;
		for (auto &part : parts) {
			EachColumn(*part.inlined, [&](auto &column) {
				is_known &= column.binding.table_index == fact.table || input.tables.count(column.binding.table_index);
			});
		}
		return is_known;
	}

	// Takes the path's scan for the dimension, if all its joins are lookups from there.
	bool Open(Path path) {
		scan = ScanOf(**path[0]);
		if (scan->is_virtual || search.attempts_left == 0) {
			return false;
		}
		search.attempts_left--;
		try {
			rows = scan->facts ? search.tables.RowsOf(scan->entry->relation.live) : scan->entry->relation.snapshot;
		} catch (const InvalidInputException &) {
			return false;
		}
		if (rows->sharding || rows->is_partial || rows->IsOfTable() != (scan->facts != nullptr)) {
			return Decline({Obstacle::DIMENSION_ELSEWHERE, scan->name});
		}
		tree = make_uniq<JoinTree>(search, std::move(path), rows);
		tree->may_derive = false;
		tree->FindLookups();
		inside = tree->JoinsLeft() == 0 ? tree->AllConditions() : vector<Bound>();
		return tree->JoinsLeft() == 0 && !tree->declined;
	}

	// Takes the whole input for the dimension. Its rows are computed for each statement, as a hash join's would be.
	bool OpenDerived() {
		if (is_deferred) {
			return false;
		}
		auto &plan = *input.plan;
		// The filters of EXISTS stand above its scan, whose rows would all be copied. A join tests them in the scan.
		auto rows_max = ScanOf(*plan) ? CHEAP_DIMENSION_ROWS : DerivedRowsMax();
		bool is_worth = (IsSemi() || HoldsRows(search, *plan)) && RowsAtMost(search, *plan) <= rows_max;
		if (!fact.may_derive || !is_worth || !(derived = Derive(search, plan))) {
			return false;
		}
		std::tie(scan, rows) = std::tuple(nullptr, derived->columns);
		tree = make_uniq<JoinTree>(search, Path{&plan}, rows, true);
		inside.clear();
		return true;
	}

	// A hash join would hold the fact instead.
	idx_t DerivedRowsMax() const { return MaxValue(CHEAP_DIMENSION_ROWS, 2 * fact.rows->RowCount()); }

	bool IsSemi() const { return input.kind != Input::INNER && input.kind != Input::LEFT; }

	// The most that there can be of the key's values; 0 if that is unknown.
	idx_t Values(const Part &key) {
		auto value = tree->Inline(*key.comparison->dimension);
		auto column = ColumnOf(WithoutIntegerWidening(*value));
		return column ? DistinctOf(column->binding.column_index) : 0;
	}

	idx_t DistinctOf(column_t column) const {
		auto known = (scan ? scan->Known() : rows)->ColumnStatistics(column);
		auto count = known ? known->GetDistinctCount() : 0;
		return count > 0 ? MinValue(count, rows->RowCount()) : rows->RowCount();
	}

	// The ways to use the comparisons, the most widely shared first.
	vector<Choice> KeyChoices() {
		Choice all;
		for (auto &part : parts) {
			if (part.comparison && part.comparison->IsEquality()) {
				all.keys.push_back(&part);
			}
		}
		vector<Choice> choices;
		if (all.keys.size() > 1) {
			auto has_fewer = [&](Part *a, Part *b) { return Values(*a) < Values(*b); };
			choices.push_back({{*std::max_element(all.keys.begin(), all.keys.end(), has_fewer)}});
		}
		if (!all.keys.empty()) {
			choices.push_back(all);
		}
		for (auto &from : parts) {
			for (auto &until : parts) {
				if (from.comparison && until.comparison && from.comparison->IsLowerBound() &&
				    !until.comparison->IsLowerBound() && !until.comparison->IsEquality() &&
				    // With two open ends a row would also match where the fact's time is NULL.
				    !(from.comparison->allows_null && until.comparison->allows_null) &&
				    from.comparison->fact->Equals(*until.comparison->fact)) {
					choices.push_back({all.keys, &from, &until});
					return choices;
				}
			}
		}
		return choices;
	}

	bool TryIndexes() {
		bool has_own = std::any_of(parts.begin(), parts.end(), [&](auto &part) { return IsOfInput(*part.inlined); });
		vector<Filters> levels{IsRestricted() ? Filters::SHARED : Filters::NONE};
		if (!inside.empty()) {
			levels.push_back(Filters::INSIDE);
		}
		if (has_own) {
			levels.push_back(Filters::ALL);
		}
		auto choices = KeyChoices();
		for (auto filters : levels) {
			for (auto choice : choices) {
				if (choice.filters = filters; Try(choice)) {
					return true;
				}
			}
		}
		return (IsSemi() || (input.kind == Input::INNER && derived && fact.ignores_duplicates)) && TryAnyPartner();
	}

	// A policy stays in the lookup, so that no expression sees a hidden row.
	bool IsRestricted() const { return search.has_policies && !inside.empty(); }

	// A key that the user wrote must not be computed for hidden rows.
	static bool MayShareIndex(const Dimension &dimension) {
		auto is_column = [](const Bound &key) { return ColumnOf(WithoutIntegerWidening(*key)); };
		return !dimension.HasValidity() && std::all_of(dimension.keys.begin(), dimension.keys.end(), is_column);
	}

	bool IsWorthIndex(const Dimension &dimension, Filters filters) const {
		if (filters == Filters::SHARED) {
			return MayShareIndex(dimension);
		}
		auto fact_rows = fact.rows->RowCount();
		// The constants of a policy seldom change.
		return dimension.conditions.empty() || derived || (filters == Filters::INSIDE && IsRestricted()) ||
		       rows->RowCount() <= MaxValue(CHEAP_DIMENSION_ROWS, fact_rows / FACT_ROWS_PER_FILTERED_ROW) ||
		       dimension.IsSelective(search.context, {}, MaxValue(FILTERED_SCAN_ROWS, fact_rows));
	}

	// A semi join may have any number of partners, if the index decides alone which rows they are. Their validity
	// ranges may then overlap, and lack an end.
	bool TryAnyPartner() {
		Choice any{{}, nullptr, nullptr, Filters::ALL, true};
		for (auto &part : parts) {
			if (part.comparison && part.comparison->IsEquality()) {
				any.keys.push_back(&part);
			} else if (part.comparison && !part.comparison->allows_null) {
				auto &bound = part.comparison->IsLowerBound() ? any.from : any.until;
				bool is_of_same = !any.Point() || any.Point()->Equals(*part.comparison->fact);
				bound = !bound && is_of_same ? &part : bound;
			}
		}
		auto is_decided = [&](Part &part) {
			bool reads_input = false;
			EachColumn(*part.inlined,
			           [&](auto &column) { reads_input |= input.tables.count(column.binding.table_index); });
			return !reads_input || Covers(any, part);
		};
		return !any.keys.empty() && std::all_of(parts.begin(), parts.end(), is_decided) && Try(any);
	}

	// The rows of a derived relation are not there yet, so its operators must prove that no key repeats.
	bool HasIndex(const Dimension &dimension) {
		if (!derived) {
			// Once it is built, no other choice will be tried.
			if ((is_deferred =
			         is_deferred || JoinIndex::IsDeferred(search.context, dimension, fact.rows->RowCount()))) {
				return false;
			}
			auto index = JoinIndex::Of(search.context, dimension);
			if (index && index->HasBase()) {
				NoteRewrite(search.context, parts::INDEX_OF_CHANGES);
			}
			return index != nullptr;
		}
		vector<ColumnBinding> columns, all = (*input.plan)->GetColumnBindings();
		for (auto &key : dimension.keys) {
			if (auto column = ColumnOf(WithoutIntegerWidening(*key))) {
				columns.push_back(all[column->binding.column_index]);
			}
		}
		return dimension.allows_duplicates || (!dimension.HasValidity() && IsUnique(search, **input.plan, columns));
	}

	bool Covers(const Choice &choice, Part &part) const {
		return std::count(choice.keys.begin(), choice.keys.end(), &part) || &part == choice.from ||
		       &part == choice.until || (choice.filters == Filters::ALL && IsOfInput(*part.inlined));
	}

	unique_ptr<Dimension> Define(const Choice &choice) {
		auto dimension = make_uniq<Dimension>();
		if (derived) {
			dimension->relation = "result " + std::to_string((dimension->derived = derived->number).GetIndex());
		} else {
			dimension->relation = scan->schema + "." + scan->name;
			std::tie(dimension->is_table, dimension->table, dimension->facts) =
				std::tuple(scan->facts != nullptr, scan->live, scan->facts);
		}
		dimension->allows_duplicates = choice.allows_duplicates;
		dimension->shares_index = choice.filters == Filters::SHARED;
		dimension->hides_rows = search.has_policies;
		for (idx_t column = 0; column < rows->ColumnCount(); column++) {
			dimension->distinct.push_back(DistinctOf(column));
		}
		for (auto key : choice.keys) {
			dimension->keys.push_back(tree->Inline(*key->comparison->dimension));
			dimension->matches_null.push_back(key->comparison->allows_null);
		}
		auto bound_of = [&](Part *part) -> ValidityBound {
			return part ? part->comparison->AsBound(tree->Inline(*part->comparison->dimension))
			            : ValidityBound{make_uniq<BoundConstantExpression>(Value(LogicalType::BIGINT)), true, true};
		};
		if (choice.Point()) {
			std::tie(dimension->from, dimension->until) = std::tuple(bound_of(choice.from), bound_of(choice.until));
		}
		for (idx_t i = 0; choice.filters != Filters::NONE && i < inside.size(); i++) {
			dimension->conditions.push_back(inside[i]->Copy());
		}
		for (auto &part : parts) {
			if (choice.filters == Filters::ALL && IsOfInput(*part.inlined)) {
				dimension->conditions.push_back(tree->Inline(*part.inlined));
			}
		}
		// They are evaluated for each of its rows, so constants are computed beforehand.
		dimension->EachExpression([&](Bound &expression) { expression = Simplified(std::move(expression)); });
		return dimension;
	}

	Bound Simplified(Bound expression) const {
		LogicalProjection projection(0, Arguments(std::move(expression)));
		search.optimizer.rewriter.VisitOperator(projection);
		return std::move(projection.expressions[0]);
	}

	bool Try(const Choice &choice) {
		auto dimension = Define(choice);
		bool is_readable = !tree->declined;
		dimension->EachExpression([&](Bound &expression) { is_readable &= tree->IsOfScan(*expression); });
		for (auto &condition : inside) {
			EachColumn(*condition, [&](auto &column) { is_readable &= !column.return_type.IsNested(); });
		}
		if (!is_readable || !dimension->Seal(rows, search.settings) || !IsWorthIndex(*dimension, choice.filters) ||
		    !HasIndex(*dimension)) {
			return false;
		}
		input.dimension = shared_ptr<const Dimension>(dimension.release());
		input.tree = std::move(tree);
		input.derived = derived;
		for (auto key : choice.keys) {
			input.arguments.push_back(key->comparison->fact->Copy());
		}
		if (choice.Point()) {
			input.arguments.push_back(choice.Point()->Copy());
		}
		vector<Bound> residual;
		for (idx_t i = 0; choice.filters == Filters::NONE && i < inside.size(); i++) {
			residual.push_back(input.OverFact(std::move(inside[i])));
		}
		// The rest of an outer join's condition reads the columns as they are before it decides.
		auto kind = std::exchange(input.kind, input.kind == Input::INNER ? Input::INNER : Input::SEMI);
		for (auto &part : parts) {
			if (!(part.condition->is_settled = Covers(choice, part)) && kind != Input::INNER) {
				residual.push_back(fact.Inline(*part.condition->expression));
			}
		}
		std::tie(input.kind, input.residual) = std::tuple(kind, std::move(residual));
		return true;
	}

	JoinTree &fact;
	JoinSearch &search;
	Input &input;
	std::deque<Part> parts;
	// Of the scan, or the derived relation, that is being tried.
	ScanBindData *scan = nullptr;
	std::optional<DerivedInput> derived;
	shared_ptr<Snapshot> rows;
	unique_ptr<JoinTree> tree;
	vector<Bound> inside;
	bool is_deferred = false;
};

bool JoinTree::Resolve(Input &input) {
	return IsEnabled(search.context, parts::JOIN_INDEX) && Resolver(*this, input).Run();
}

} // namespace lbx
