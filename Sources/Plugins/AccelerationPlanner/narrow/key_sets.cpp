// One walk from the root. Each operator passes the restrictions of those above it on to its inputs, and each join adds
// the keys of its narrow side for the other:
//
//   SELECT … FROM boards b LEFT JOIN (SELECT board, count(*) FROM tickets GROUP BY 1) g ON g.board = b.id
//   WHERE b.firm = $1
//
//   boards, filtered, run first  ─►  key set {b.id}  ─►  the join's right side  ─►  the group key  ─►  tickets.board
//
// Passing on less is always right, so an operator that is not listed passes on nothing: a LIMIT, a sample, grouping
// sets, and the definition of a WITH item, which has other readers. No expression of the statement moves, so a
// restriction may pass a row policy.
//
// A join asks both sides for estimates before it chooses, so the walk has two modes. Only the last visit of an operator
// changes it.
#include "key_sets.hpp"

#include "Plugins/AccelerationBasics/plan/key_columns.hpp"
#include "Plugins/AccelerationRuntime/key_sets/collecting.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "scan_shares.hpp"

#include "duckdb/execution/operator/join/join_filter_pushdown.hpp"

namespace lbx::narrow {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Costs are in rows that a scan gives. Its filters drop so many for the price of one.
constexpr double FILTERED_ROWS_PER_ROW = 16;
// Keeping a row of the narrow side, and adding its key to a set.
constexpr double COLLECTED_ROW_COST = 2;
// A set must spare this part of the other side's cost.
constexpr double SPARED_SHARE_MIN = 0.25;
// With more rows than this, the partials of an aggregate may be cheaper than its own joins' key sets.
constexpr double NARROWED_ROWS_MAX = 16'384;
// Where groups are too many for partials, the kernels aggregate so many rows for the price of one.
constexpr double KERNEL_ROWS_PER_ROW = 4;
// Each join may try two ways, so a plan with dozens of them gets sets only for the first.
constexpr idx_t ESTIMATES_MAX = 4'000;
// What nothing tells: the share that a condition keeps, and the rows that a function gives.
constexpr double GUESSED_SHARE = 0.5, GUESSED_ROWS = 16;

// What a part of the plan is expected to give and to read.
struct Flow {
	void Include(const Flow &input) {
		cost += input.cost;
		scanned += input.scanned;
		std::tie(largest, has_join_keys, unkeyed, has_periods) =
			std::max(std::tuple(largest, has_join_keys, unkeyed, has_periods),
		             {input.largest, input.has_join_keys, input.unkeyed, input.has_periods});
	}

	double rows = 1, cost = 0;
	// The rows that all its scans give.
	double scanned = 0;
	// The rows of its largest relation, and whether a join's keys reach that.
	idx_t largest = 0;
	bool has_join_keys = false;
	// The rows that its own conditions leave of that relation.
	double unkeyed = 0;
	// Those keys are days, or other periods of its time.
	bool has_periods = false;
	// The keys that the preserved side of its topmost join gives, if that is an outer join.
	double preserved_keys = 0;
};

// The keys that one side of a join can give to the other.
struct Offer {
	idx_t side;
	vector<std::pair<const Expression *, shared_ptr<Keys>>> keys;
	// Of the other side, with those keys.
	Need need;
};

// Whether the join gives a row of this side, or none, by that row alone, and never NULLs in its place.
bool Preserves(JoinType type, idx_t side) {
	bool is_right = type == JoinType::RIGHT || type == JoinType::RIGHT_SEMI || type == JoinType::RIGHT_ANTI;
	return type == JoinType::INNER || (type != JoinType::OUTER && is_right == (side == 1));
}

// Whether the rows of this side that have no partner change nothing.
bool IgnoresUnmatched(JoinType type, idx_t side) {
	return type == JoinType::INNER || type == JoinType::SEMI || type == JoinType::RIGHT_SEMI ||
	       (type != JoinType::OUTER && !Preserves(type, side));
}

class KeyFlow {
public:
	KeyFlow(ClientContext &context, const PlannerOptions &options, bool changes)
		: context(context), options(options), changes(changes) {}

	Flow Visit(LogicalPlan &plan, const Need &need, bool is_last) {
		if (is_last || !need.IsEmpty()) {
			estimates += !is_last;
			return VisitOperator(plan, need, is_last);
		}
		std::pair key(plan.get(), outer_rows);
		auto known = unrestricted.find(key);
		return known != unrestricted.end() ? known->second : unrestricted[key] = VisitOperator(plan, need, false);
	}

	KeySetReach reach;
	bool has_changed = false;

private:
	Flow VisitOperator(LogicalPlan &plan, const Need &need, bool is_last) {
		bool reads_all = plan->type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY || plan->type == Op::LOGICAL_ORDER_BY ||
		                 plan->type == Op::LOGICAL_TOP_N;
		bool could_stop = std::exchange(may_stop, plan->type == Op::LOGICAL_LIMIT || (may_stop && !reads_all));
		auto flow = VisitByType(plan, need, is_last);
		may_stop = could_stop;
		return flow;
	}

	Flow VisitByType(LogicalPlan &plan, const Need &need, bool is_last) {
		auto &op = *plan;
		auto type = JoinTypeOf(op);
		if (ScanOf(op)) {
			return VisitScan(op.Cast<LogicalGet>(), need, is_last);
		} else if (type != JoinType::INVALID && op.type != Op::LOGICAL_DEPENDENT_JOIN) {
			return op.type == Op::LOGICAL_DELIM_JOIN ? VisitCorrelated(op, need, is_last)
			                                         : VisitJoin(plan, need, is_last);
		}
		switch (op.type) {
		case Op::LOGICAL_FILTER:
			return VisitFilter(op, need, is_last);
		case Op::LOGICAL_PROJECTION:
			return Visit(op.children[0], BelowList(need, op.GetTableIndex()[0], op.expressions), is_last);
		case Op::LOGICAL_ORDER_BY:
		case Op::LOGICAL_UNNEST:
			return VisitInput(op, 0, need, is_last);
		case Op::LOGICAL_AGGREGATE_AND_GROUP_BY:
		case Op::LOGICAL_DISTINCT:
		case Op::LOGICAL_WINDOW:
			return VisitGroups(op, need, is_last);
		case Op::LOGICAL_UNION:
			return VisitUnion(op, need, is_last);
		case Op::LOGICAL_MATERIALIZED_CTE:
		case Op::LOGICAL_RECURSIVE_CTE:
			return VisitItem(op, need, is_last);
		default:
			return VisitOther(op, is_last);
		}
	}

	const TableSet &TablesOf(LogicalOperator &op) {
		auto known = tables.find(&op);
		return known != tables.end() ? known->second : tables[&op] = OutputTables(op);
	}

	// What concerns the columns of that input.
	Need OfInput(LogicalOperator &op, idx_t side, const Need &need) {
		auto &own = TablesOf(*op.children[side]);
		auto below = Below(need, [&](Test &test) { return own.count(test.column.table_index) > 0; });
		std::copy_if(need.comparisons.begin(), need.comparisons.end(), std::back_inserter(below.comparisons),
		             [&](auto &pair) { return ReadsOnly(*pair.left, own) && ReadsOnly(*pair.right, own); });
		return below;
	}

	Flow VisitInput(LogicalOperator &op, idx_t side, const Need &need, bool is_last) {
		auto flow = Visit(op.children[side], OfInput(op, side, need), is_last);
		flow.rows *= op.type == Op::LOGICAL_UNNEST ? GUESSED_ROWS : 1;
		return flow;
	}

	Flow VisitFilter(LogicalOperator &op, Need need, bool is_last) {
		auto [place, is_new] = filters.try_emplace(&op);
		auto &[own, others] = place->second;
		for (idx_t i = 0; is_new && i < op.expressions.size(); i++) {
			others += AddCondition(*op.expressions[i], own);
		}
		need.restrictions.insert(need.restrictions.end(), own.restrictions.begin(), own.restrictions.end());
		need.comparisons.insert(need.comparisons.end(), own.comparisons.begin(), own.comparisons.end());
		auto flow = Visit(op.children[0], need, is_last);
		flow.rows = MaxValue(flow.rows * std::pow(GUESSED_SHARE, others), 1.0);
		return flow;
	}

	// Than by partials or kernels, which would read all rows. `keys` are the restrictions on its groups.
	bool IsCheaperNarrowed(const Flow &input, const Need &keys) const {
		auto is_of_join = [](const Restriction &tests) { return tests[0].keys && tests[0].keys->values.empty(); };
		auto outer = std::find_if(keys.restrictions.begin(), keys.restrictions.end(), is_of_join);
		// Below an outer join the kernels would group by its key too.
		auto key_count = outer != keys.restrictions.end() ? outer->front().keys->count : input.preserved_keys;
		// Either plan reads the preserved side.
		auto ratio = input.unkeyed / MaxValue(input.scanned - input.preserved_keys, 1.0);
		// A rollup may answer within the tenant's bound.
		if (!input.has_join_keys || input.scanned > ScanBudget::Of(context)->Bound()) {
			return false;
		} else if (input.has_periods && input.scanned <= LBX_ROW_GROUP_ROWS) {
			// The rows of a few periods lie together, and are read as fast as the partials of all others are merged.
			return ratio >= KERNEL_ROWS_PER_ROW;
		} else if (key_count == 0) {
			return ratio >= SCANNED_ROWS_PER_FETCH && input.scanned <= NARROWED_ROWS_MAX;
		}
		bool has_partials = key_count * ratio <= options.merged_groups_max;
		return ratio >= (has_partials ? SCANNED_ROWS_PER_FETCH : KERNEL_ROWS_PER_ROW);
	}

	// Whole groups or partitions are left out, so the others keep their results.
	Flow VisitGroups(LogicalOperator &op, const Need &need, bool is_last) {
		auto aggregate = op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY ? &op.Cast<LogicalAggregate>() : nullptr;
		auto below = !aggregate           ? Below(need, [&](Test &test) { return PartitionsBy(op, test.column); })
		             : HasPlainGroups(op) ? BelowList(need, aggregate->group_index, aggregate->groups)
		                                  : Need();
		auto flow = Visit(op.children[0], below, is_last);
		if (is_last && IsCheaperNarrowed(flow, below)) {
			auto below_tables = DefinedTables(op);
			reach.narrowed.insert(below_tables.begin(), below_tables.end());
		}
		double groups = 1;
		for (idx_t i = 0; aggregate && i < aggregate->groups.size(); i++) {
			groups *= DistinctValues(*op.children[0], *aggregate->groups[i]);
		}
		flow.rows = aggregate ? MinValue(flow.rows, groups) : flow.rows;
		return flow;
	}

	Flow VisitUnion(LogicalOperator &op, const Need &need, bool is_last) {
		Flow all{0};
		for (auto &branch : op.children) {
			auto columns = need.restrictions.empty() ? vector<ColumnBinding>() : branch->GetColumnBindings();
			auto below = Below(need, [&](Test &test) {
				auto [table, index] = test.column;
				return table == op.GetTableIndex()[0] && (test.column = columns[index], true);
			});
			auto flow = Visit(branch, below, is_last);
			all.Include(flow);
			all.rows += flow.rows;
		}
		return all;
	}

	// The rows of a recursion's step become those of the next, so only its own joins restrict it.
	Flow VisitItem(LogicalOperator &op, const Need &need, bool is_last) {
		bool is_recursive = op.type == Op::LOGICAL_RECURSIVE_CTE;
		auto definition = Visit(op.children[0], {}, is_last);
		item_rows[op.Cast<LogicalCTE>().table_index] = definition.rows;
		// A scan that starts before such a sort would find the boundary of the step before.
		bool was_barred = std::exchange(is_barred, is_barred || (is_recursive && Contains(op, Op::LOGICAL_TOP_N)));
		auto flow = Visit(op.children[1], is_recursive ? Need() : OfInput(op, 1, need), is_last);
		is_barred = was_barred;
		flow.Include(definition);
		flow.rows += is_recursive ? definition.rows : 0;
		return flow;
	}

	Flow VisitOther(LogicalOperator &op, bool is_last) {
		Flow flow;
		for (auto &child : op.children) {
			auto input = Visit(child, {}, is_last);
			flow.Include(input);
			flow.rows = MaxValue(flow.rows, input.rows);
		}
		if (op.type == Op::LOGICAL_GET) {
			flow.rows = op.children.empty() ? RowsOfGet(context, op).value_or(GUESSED_ROWS) : flow.rows * GUESSED_ROWS;
		} else if (op.type == Op::LOGICAL_CTE_REF) {
			auto item = item_rows.find(op.Cast<LogicalCTERef>().cte_index);
			flow.rows = item == item_rows.end() ? INFINITY : item->second;
		} else if (op.type == Op::LOGICAL_DELIM_GET) {
			flow.rows = outer_rows;
		} else if (op.type == Op::LOGICAL_CHUNK_GET) {
			flow.rows = op.Cast<LogicalColumnDataGet>().collection->Count();
		} else if (op.type == Op::LOGICAL_EXPRESSION_GET) {
			flow.rows = op.Cast<LogicalExpressionGet>().expressions.size();
		} else if (op.type == Op::LOGICAL_TOP_N) {
			flow.rows = MinValue<double>(flow.rows, op.Cast<LogicalTopN>().limit);
		} else if (auto limit = op.type == Op::LOGICAL_LIMIT ? LimitBelow(op, {}).count : 0) {
			flow.rows = MinValue<double>(flow.rows, limit);
		}
		return flow;
	}

	Flow VisitScan(LogicalGet &get, const Need &need, bool is_last) {
		auto &shares = scans.try_emplace(&get, context, get).first->second;
		if (!shares.known) {
			return VisitOther(get, is_last);
		}
		Flow flow;
		vector<const Restriction *> usable, own;
		for (auto &restriction : need.restrictions) {
			auto condition = shares.ConditionOf(restriction);
			if (!condition) {
				continue;
			}
			usable.push_back(&restriction);
			auto is_of_join = [](const Test &test) { return test.keys->values.empty(); };
			bool has_join_keys = std::any_of(restriction.begin(), restriction.end(), is_of_join);
			if (!has_join_keys) {
				own.push_back(&restriction);
			}
			bool is_joined = has_join_keys && restriction[0].IsEquality();
			flow.has_join_keys |= is_joined;
			flow.has_periods |= is_joined && restriction[0].margin_days > 0;
			// DuckDB has pushed the others, unless they have slots.
			if (is_last && (has_join_keys || restriction.size() > 1 || restriction[0].margin_days > 0 ||
			                IsGeneric(*ScanOf(get)))) {
				Attach(*ScanOf(get), restriction, std::move(*condition));
			}
		}
		auto [given, read] = shares.Of(usable);
		flow.largest = shares.known->RowCount();
		flow.scanned = flow.rows = MaxValue(given * flow.largest, 1.0);
		flow.unkeyed = flow.has_join_keys ? shares.Of(own).given * flow.largest : flow.rows;
		flow.cost = flow.rows + MinValue(read, 1 / FILTERED_ROWS_PER_ROW) * flow.largest;
		if (is_last) {
			reach.scans[get.table_index] = {flow.largest, flow.rows, flow.has_join_keys};
		}
		// With these a table's scan asks its own indexes.
		if (auto &scan = *ScanOf(get); is_last && changes && scan.facts && !scan.keys && flow.largest >= SparedMin()) {
			scan.keys = make_shared_ptr<ScanKeys>();
		}
		return flow;
	}

	void Attach(ScanBindData &scan, const Restriction &restriction, KeyCondition condition) {
		for (auto &test : restriction) {
			auto &source = *test.keys->source;
			for (idx_t i = source.values.size(); changes && i < test.keys->values.size(); i++) {
				source.values.push_back(test.keys->values[i]->Copy());
			}
			source.is_read = true;
			source.needs_keys |= test.IsEquality();
		}
		if (changes) {
			scan.key_conditions.push_back(std::move(condition));
			has_changed = true;
		}
	}

	// Its subquery joins with the distinct outer values, which are that join's narrow side.
	Flow VisitCorrelated(LogicalOperator &op, const Need &need, bool is_last) {
		auto type = JoinTypeOf(op);
		idx_t outer_side = op.Cast<LogicalComparisonJoin>().delim_flipped;
		auto visit = [&](idx_t side) { return VisitInput(op, side, Preserves(type, side) ? need : Need(), is_last); };
		joins_above.push_back(&op);
		auto flow = visit(outer_side);
		auto outer_before = std::exchange(outer_rows, flow.rows);
		auto inner = visit(1 - outer_side);
		outer_rows = outer_before;
		joins_above.pop_back();
		flow.Include(inner);
		bool gives_pairs = type == JoinType::INNER || type == JoinType::LEFT || type == JoinType::RIGHT;
		flow.rows = gives_pairs ? MaxValue(flow.rows, inner.rows) : flow.rows;
		return flow;
	}

	// With the left side on the left.
	vector<Comparison> ComparisonsOf(LogicalOperator &join, const Need &need) {
		vector<Comparison> all;
		if (join.type == Op::LOGICAL_ANY_JOIN && !any_join_keys.count(&join)) {
			any_join_keys[&join] = JoinEqualities(join.Cast<LogicalAnyJoin>());
		}
		auto &own = join.type == Op::LOGICAL_COMPARISON_JOIN ? join.Cast<LogicalComparisonJoin>().conditions
		                                                     : any_join_keys[&join];
		for (auto &condition : own) {
			all.push_back({condition.left.get(), condition.right.get(), condition.comparison});
		}
		auto &left = TablesOf(*join.children[0]), &right = TablesOf(*join.children[1]);
		for (auto &[one, other, comparison] :
		     JoinTypeOf(join) == JoinType::INNER ? need.comparisons : decltype(all)()) {
			if (ReadsOnly(*one, left) && ReadsOnly(*other, right)) {
				all.push_back({one, other, comparison});
			} else if (ReadsOnly(*one, right) && ReadsOnly(*other, left)) {
				all.push_back({other, one, FlipComparisonExpression(comparison)});
			}
		}
		return all;
	}

	double DistinctValues(LogicalOperator &input, const Expression &key) {
		auto known = distinct_values.find(&key);
		return known != distinct_values.end() ? known->second
		                                      : distinct_values[&key] = OriginOf(input, key).DistinctValues();
	}

	shared_ptr<Keys> AddKeys(LogicalOperator &join, const Expression &key, double rows, Offer &offer) {
		auto keys =
			make_shared_ptr<Keys>(key.return_type, MinValue(rows, DistinctValues(*join.children[offer.side], key)));
		offer.keys.emplace_back(&key, keys);
		return keys;
	}

	// For the comparisons of the join itself.
	Offer OfferKeys(LogicalOperator &join, const vector<Comparison> &comparisons, idx_t side, double rows, Need need) {
		auto type = JoinTypeOf(join);
		Offer offer{side, {}, std::move(need)};
		auto is_null_safe = [](auto &own) { return own.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM; };
		// IN is unknown after a comparison with any NULL, which only a single column's test can tell.
		bool is_in = type == JoinType::MARK && !std::all_of(comparisons.begin(), comparisons.end(), is_null_safe);
		bool is_plain_in = comparisons.size() == 1 && comparisons[0].comparison == ExpressionType::COMPARE_EQUAL;
		if (!IgnoresUnmatched(type, 1 - side) || (is_in && !is_plain_in) ||
		    (type == JoinType::MARK && join.type != Op::LOGICAL_COMPARISON_JOIN)) {
			return offer;
		}
		for (auto &[left, right, comparison] : comparisons) {
			auto &key = *(side == 0 ? left : right), &other = *(side == 0 ? right : left);
			if (!IsKeyComparison(comparison) || key.return_type != other.return_type) {
				continue;
			}
			Test test{{}, side == 0 ? FlipComparisonExpression(comparison) : comparison, nullptr, 0, is_in};
			if (test.MoveTo(other)) {
				test.keys = AddKeys(join, key, rows, offer);
				offer.need.restrictions.push_back({std::move(test)});
			}
		}
		return offer;
	}

	// For the restrictions that want the result of this IN to be true, alone or in an OR.
	Offer OfferToMarks(LogicalOperator &join, const vector<Comparison> &comparisons, double rows, const Need &above) {
		Offer offer{1};
		auto is_equality = [](auto &own) { return own.comparison == ExpressionType::COMPARE_EQUAL; };
		auto equality = std::find_if(comparisons.begin(), comparisons.end(), is_equality);
		shared_ptr<Keys> keys;
		auto resolved = Below(above, [&](Test &test) {
			if (test.keys || test.column.table_index != join.Cast<LogicalJoin>().mark_index) {
				return true;
			} else if (equality == comparisons.end() || equality->left->return_type != equality->right->return_type) {
				return false;
			}
			test.keys = keys = keys ? keys : AddKeys(join, *equality->right, rows, offer);
			return test.MoveTo(*equality->left);
		});
		resolved.comparisons = above.comparisons;
		offer.need = OfInput(join, 0, resolved);
		return offer;
	}

	// Fewer rows are read before a set has been collected.
	double SparedMin() const { return options.lookup_rows_min / 8; }

	// The side that runs first, and the other one's estimate with its keys; or nothing.
	std::optional<Offer> ChooseSide(LogicalOperator &join, const vector<Comparison> &comparisons, const Need &above,
	                                const Need (&needs)[2], Flow (&sides)[2]) {
		idx_t smaller = sides[1].rows <= sides[0].rows;
		for (auto side : {smaller, 1 - smaller}) {
			auto rows = sides[side].rows;
			auto &wide = sides[1 - side];
			auto spared_min = std::max({SparedMin(), COLLECTED_ROW_COST * rows, SPARED_SHARE_MIN * wide.cost});
			// An endless recursion ends at its reader's LIMIT only if its rows are not kept first.
			if (is_barred || estimates > ESTIMATES_MAX || rows > JoinKeySet::KEYS_MAX || wide.cost < spared_min ||
			    (side == 0 && may_stop && Contains(*join.children[0], Op::LOGICAL_RECURSIVE_CTE))) {
				continue;
			}
			auto offer = side == 1 && JoinTypeOf(join) == JoinType::MARK
			                 ? OfferToMarks(join, comparisons, rows, above)
			                 : OfferKeys(join, comparisons, side, rows, needs[1 - side]);
			auto narrowed = offer.keys.empty() ? wide : Visit(join.children[1 - side], offer.need, false);
			if (!offer.keys.empty() && wide.cost - narrowed.cost >= spared_min) {
				wide = narrowed;
				return offer;
			}
		}
		return {};
	}

	double JoinedRows(LogicalOperator &join, const vector<Comparison> &comparisons, const Flow (&sides)[2],
	                  bool is_narrowed) {
		auto type = JoinTypeOf(join);
		auto larger = MaxValue(sides[0].rows, sides[1].rows), rows = sides[0].rows * sides[1].rows;
		for (auto &[left, right, comparison] : comparisons) {
			// A key that comes from no scan is taken to differ in each row.
			auto values = [&](idx_t side, const Expression &key) {
				auto count = DistinctValues(*join.children[side], key);
				return count == double(SIZE_MAX) ? sides[side].rows : count;
			};
			auto matched = sides[0].rows * sides[1].rows / std::max({values(0, *left), values(1, *right), 1.0});
			rows = MinValue(rows, !KeyTest{0, comparison}.IsEquality() ? rows * GUESSED_SHARE
			                      : is_narrowed                        ? larger
			                                                           : matched);
		}
		bool gives_pairs = type == JoinType::INNER || type == JoinType::LEFT || type == JoinType::RIGHT;
		auto kept = type == JoinType::OUTER ? larger : sides[Preserves(type, 1)].rows;
		if (type == JoinType::INNER || type == JoinType::SEMI || type == JoinType::RIGHT_SEMI) {
			return MaxValue(type == JoinType::INNER ? rows : MinValue(rows, kept), 1.0);
		}
		return gives_pairs || type == JoinType::OUTER ? MaxValue(rows, kept) : kept;
	}

	Flow VisitJoin(LogicalPlan &plan, const Need &above, bool is_last) {
		auto &join = *plan;
		auto comparisons = ComparisonsOf(join, above);
		Need needs[2];
		Flow sides[2];
		for (idx_t side = 0; side < 2; side++) {
			needs[side] = Preserves(JoinTypeOf(join), side) ? OfInput(join, side, above) : Need();
			sides[side] = Visit(join.children[side], needs[side], false);
		}
		auto offer = ChooseSide(join, comparisons, above, needs, sides);
		Flow flow{JoinedRows(join, comparisons, sides, offer.has_value())};
		flow.Include(sides[0]);
		flow.Include(sides[1]);
		if (auto type = JoinTypeOf(join); offer && (type == JoinType::LEFT || type == JoinType::RIGHT)) {
			flow.preserved_keys = offer->keys[0].second->count;
		}
		if (!is_last) {
			return flow;
		}
		joins_above.push_back(&join);
		for (idx_t side = 0; side < 2; side++) {
			Visit(join.children[side], offer && offer->side != side ? offer->need : needs[side], true);
		}
		if (offer) {
			Collect(plan, *offer, sides[offer->side].rows);
		}
		joins_above.pop_back();
		return flow;
	}

	void Collect(LogicalPlan &join, const Offer &offer, double rows) {
		vector<CollectedKey> keys;
		for (auto &[value, own] : offer.keys) {
			if (own->source->is_read) {
				keys.push_back({value->Copy(), own->source});
			}
		}
		reach.joins += !keys.empty();
		if (changes && !keys.empty()) {
			DetachFromJoinFilters(*join->children[offer.side]);
			CollectKeys(join, offer.side, std::move(keys), idx_t(rows));
		}
	}

	// These scans no longer wait for the joins above. In a recursion they would find the filters of the step before.
	void DetachFromJoinFilters(LogicalOperator &narrow) {
		auto is_inside = [&](const JoinFilterPushdownFilter &target) {
			return AnyOperator(narrow, [&](LogicalOperator &op) {
				return op.type == Op::LOGICAL_GET && op.Cast<LogicalGet>().dynamic_filters == target.dynamic_filters;
			});
		};
		for (auto join : joins_above) {
			bool has_filters = join->type == Op::LOGICAL_COMPARISON_JOIN || join->type == Op::LOGICAL_DELIM_JOIN;
			if (auto pushdown = has_filters ? join->Cast<LogicalComparisonJoin>().filter_pushdown.get() : nullptr) {
				auto &targets = pushdown->probe_info;
				targets.erase(std::remove_if(targets.begin(), targets.end(), is_inside), targets.end());
			}
		}
	}

	ClientContext &context;
	const PlannerOptions &options;
	const bool changes;

	// Where the walk is.
	vector<LogicalOperator *> joins_above;
	double outer_rows = INFINITY;
	bool is_barred = false;
	// A LIMIT may not want all rows.
	bool may_stop = false;
	std::map<idx_t, double> item_rows;

	// What further visits of an operator need not find again.
	idx_t estimates = 0;
	std::map<std::pair<LogicalOperator *, double>, Flow> unrestricted;
	std::map<LogicalOperator *, TableSet> tables;
	std::map<LogicalOperator *, std::pair<Need, idx_t>> filters;
	std::map<LogicalOperator *, vector<JoinCondition>> any_join_keys;
	std::map<LogicalGet *, ScanShares> scans;
	std::map<const Expression *, double> distinct_values;
};

} // namespace

} // namespace lbx::narrow

namespace lbx {

KeySetReach EstimateKeySets(ClientContext &context, const PlannerOptions &options, LogicalPlan &plan) {
	narrow::KeyFlow flow(context, options, false);
	flow.Visit(plan, {}, true);
	return std::move(flow.reach);
}

std::pair<KeySetReach, bool> AddKeySets(ClientContext &context, const PlannerOptions &options, LogicalPlan &plan) {
	narrow::KeyFlow flow(context, options, true);
	flow.Visit(plan, {}, true);
	return {std::move(flow.reach), flow.has_changed};
}

} // namespace lbx
