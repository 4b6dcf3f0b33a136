// One walk from the root. Each operator is told which of its rows matter, and passes on what follows for its inputs.
// Passing on less is always right, so an operator that is not listed passes on nothing.
#include "key_paths.hpp"
#include "Plugins/AccelerationBasics/plan/key_columns.hpp"
#include "Plugins/AccelerationBasics/plan/properties.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// Only rows whose column has one of some values matter.
struct Restriction {
	ColumnBinding column;
	// As in KeyPath.
	std::optional<idx_t> parent;
	column_t parent_column = 0;
	double value_count = 1;
	// The column becomes the result's key, of which NULL is a value too.
	bool is_result_key = false;
	// What computes that key from the column, the outermost first.
	vector<const Expression *> buckets;
	int64_t bucket_days = 0;
};

// What all rows that matter have in common.
struct Need {
	vector<Restriction> restrictions;
	vector<std::pair<ColumnBinding, ColumnBinding>> equalities;
	column_binding_set_t not_null;
};

void AddConditions(LogicalOperator &op, Need &need) {
	for (auto &condition : ConditionsOf(op)) {
		AddStrictColumns(*condition, need.not_null);
		if (condition->GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
			continue;
		}
		auto &equality = condition->Cast<BoundComparisonExpression>();
		auto left = ColumnOf(WithoutIntegerWidening(*equality.left));
		auto right = ColumnOf(WithoutIntegerWidening(*equality.right));
		if (left && right && IsKeyType(left->return_type) && IsKeyType(right->return_type) &&
		    equality.left->return_type == equality.right->return_type) {
			need.equalities.emplace_back(left->binding, right->binding);
			need.equalities.emplace_back(right->binding, left->binding);
		}
	}
}

// The restrictions on the columns that `list` computes, as those on what it reads.
Need BelowList(const Need &need, idx_t table, const vector<Bound> &list) {
	Need below;
	for (auto own : need.restrictions) {
		if (own.column.table_index != table) {
			continue;
		}
		auto &value = WithoutIntegerWidening(*list[own.column.column_index]);
		auto column = ColumnOf(value);
		if (!column && own.is_result_key) {
			column = BucketedColumn(value, own.bucket_days);
			own.buckets.push_back(&value);
		}
		if (column) {
			own.column = column->binding;
			below.restrictions.push_back(std::move(own));
		}
	}
	return below;
}

template <class Test>
Need OnColumns(const Need &need, Test test) {
	Need below;
	std::copy_if(need.restrictions.begin(), need.restrictions.end(), std::back_inserter(below.restrictions),
	             [&](const Restriction &own) { return test(own.column); });
	return below;
}

class PathFinder {
public:
	PathFinder(const vector<ScanBindData *> &inputs, const Liveness *liveness) : inputs(inputs), liveness(liveness) {}

	// Returns whether the restriction of the result's key has reached a scan, in every branch.
	bool Visit(LogicalOperator &op, const Need &given) {
		if (auto input = liveness ? liveness->NeededInput(op) : nullptr) {
			return Visit(**input, given);
		}
		auto need = Narrow(op, given);
		if (ScanOf(op)) {
			return VisitScan(op.Cast<LogicalGet>(), need);
		} else if (JoinTypeOf(op) != JoinType::INVALID && KeepsRowsOf(op, 0)) {
			return VisitJoin(op, need);
		} else if (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(op)) {
			auto &aggregate = op.Cast<LogicalAggregate>();
			return VisitList(op, aggregate.group_index, aggregate.groups, need);
		}
		switch (op.type) {
		case Op::LOGICAL_FILTER:
			AddConditions(op, need);
			return Visit(*op.children[0], need);
		case Op::LOGICAL_UNNEST:
		case Op::LOGICAL_ORDER_BY:
			return Visit(*op.children[0], need);
		case Op::LOGICAL_PROJECTION:
			return VisitList(op, op.GetTableIndex()[0], op.expressions, need);
		case Op::LOGICAL_DISTINCT:
		case Op::LOGICAL_WINDOW:
			return Visit(*op.children[0], OnColumns(need, [&](auto &column) { return PartitionsBy(op, column); }));
		case Op::LOGICAL_UNION:
			return VisitUnion(op, need);
		case Op::LOGICAL_MATERIALIZED_CTE:
			Visit(*op.children[0], {});
			return Visit(*op.children[1], need);
		default:
			for (auto &child : op.children) {
				Visit(*child, {});
			}
			return false;
		}
	}

	vector<KeyPath> paths;

private:
	// What concerns the operator's own columns. An equality with a join's other side, or with an outer row, becomes a
	// restriction if the values there are bounded already.
	Need Narrow(LogicalOperator &op, const Need &given) const {
		auto tables = OutputTables(op);
		auto is_own = [&](const ColumnBinding &column) { return tables.count(column.table_index) > 0; };
		auto need = OnColumns(given, is_own);
		for (auto &[column, other] : given.equalities) {
			if (is_own(column) && is_own(other)) {
				need.equalities.emplace_back(column, other);
			} else if (is_own(column) && bounds.count(other)) {
				need.restrictions.emplace_back(bounds.at(other)).column = column;
			}
		}
		for (auto &own : need.restrictions) {
			if (!own.is_result_key) {
				need.not_null.insert(own.column);
			}
		}
		std::copy_if(given.not_null.begin(), given.not_null.end(), std::inserter(need.not_null, need.not_null.end()),
		             is_own);
		return need;
	}

	bool VisitList(LogicalOperator &op, idx_t table, const vector<Bound> &list, const Need &need) {
		auto below = BelowList(need, table, list);
		for (auto &column : op.type == Op::LOGICAL_PROJECTION ? need.not_null : column_binding_set_t()) {
			AddStrictColumns(*list[column.column_index], below.not_null);
		}
		bool has_key = Visit(*op.children[0], below);
		for (idx_t i = 0; i < list.size(); i++) {
			if (auto column = ColumnOf(WithoutIntegerWidening(*list[i])); column && bounds.count(column->binding)) {
				bounds.emplace(ColumnBinding(table, i), Restriction(bounds.at(column->binding)));
			}
		}
		return has_key;
	}

	bool VisitUnion(LogicalOperator &op, const Need &need) {
		bool has_key = true;
		for (auto &branch : op.children) {
			has_key &= Visit(*branch, BelowList(need, op.GetTableIndex()[0], ColumnsOfPlan(*branch)));
		}
		return has_key;
	}

	bool VisitJoin(LogicalOperator &join, Need need) {
		auto type = JoinTypeOf(join);
		auto &left = *join.children[0], &right = *join.children[1];
		// Their equalities are among the subquery's own conditions. IN also depends on the rows that do not match.
		bool is_plain =
			join.type != Op::LOGICAL_DEPENDENT_JOIN && join.type != Op::LOGICAL_DELIM_JOIN && type != JoinType::MARK;
		bool is_inner = type == JoinType::INNER || (type == JoinType::LEFT && !Narrow(right, need).not_null.empty());
		if (!is_plain || !is_inner) {
			Need partners;
			if (is_plain) {
				AddConditions(join, partners);
			}
			bool has_key = Visit(left, need);
			Visit(right, partners);
			return has_key;
		}
		AddConditions(join, need);
		auto of_right = Narrow(right, need).restrictions;
		bool is_right_first = std::any_of(of_right.begin(), of_right.end(), [&](const Restriction &own) {
			return own.is_result_key || Narrow(left, need).restrictions.empty();
		});
		bool has_key = Visit(is_right_first ? right : left, need);
		Visit(is_right_first ? left : right, need);
		return has_key;
	}

	bool VisitScan(LogicalGet &scan, const Need &need) {
		idx_t input = std::find(inputs.begin(), inputs.end(), ScanOf(scan)) - inputs.begin();
		auto &ids = scan.GetColumnIds();
		auto is_plain = [&](idx_t i) { return i < ids.size() && !ids[i].IsVirtualColumn() && !ids[i].HasChildren(); };
		auto distinct = [&](idx_t i) {
			return MaxValue<double>(ColumnOrigin{&scan, ids[i].GetPrimaryIndex()}.DistinctValues(), 1);
		};
		auto share = [&](const Restriction &own) {
			// Only their order matters: a day is a better key than a month.
			return own.buckets.empty() ? own.value_count / distinct(own.column.column_index) : own.bucket_days / 3650.0;
		};
		const Restriction *best = nullptr;
		for (auto &own : need.restrictions) {
			if (is_plain(own.column.column_index) &&
			    (!best || own.is_result_key || (!best->is_result_key && share(own) < share(*best)))) {
				best = &own;
			}
		}
		auto known = ScanOf(scan)->Known();
		auto &path = paths.emplace_back(KeyPath{input});
		path.rows = (known ? known->RowCount() : 0) * (best ? MinValue(share(*best), 1.0) : 1);
		if (!best) {
			return false;
		}
		auto column = ids[best->column.column_index].GetPrimaryIndex();
		path.own = KeyColumnOf(*best, column, known->types[column]);
		std::tie(path.parent, path.parent_column) = std::tie(best->parent, best->parent_column);
		for (idx_t i = 0; i < ids.size(); i++) {
			if (i == best->column.column_index && best->buckets.empty()) {
				// Its partners can be found without it.
				bounds[{scan.table_index, i}] = {{}, best->parent, best->parent_column, best->value_count};
			} else if (is_plain(i)) {
				auto count = MinValue(MaxValue(path.rows, 1.0), distinct(i));
				bounds[{scan.table_index, i}] = {{}, paths.size() - 1, ids[i].GetPrimaryIndex(), count};
			}
		}
		return best->is_result_key;
	}

	static KeyColumn KeyColumnOf(const Restriction &restriction, column_t column, const LogicalType &type) {
		KeyColumn own{column, restriction.is_result_key, nullptr, restriction.bucket_days};
		Bound value = make_uniq<BoundReferenceExpression>(type, 0);
		for (auto step = restriction.buckets.rbegin(); step != restriction.buckets.rend(); step++) {
			auto outer = (*step)->Copy();
			ReplaceColumns(outer, [&](auto &) { return value->Copy(); });
			value = std::move(outer);
		}
		own.bucket = restriction.buckets.empty() ? nullptr : shared_ptr<Expression>(value.release());
		return own;
	}

	const vector<ScanBindData *> &inputs;
	const Liveness *const liveness;
	// Of the operators that were visited: the values, beside NULL, that a column has in the rows that matter.
	column_binding_map_t<Restriction> bounds;
};

} // namespace

KeyPaths FindKeyPaths(LogicalOperator &plan, std::optional<ColumnBinding> key, const vector<ScanBindData *> &inputs,
                      const Liveness *liveness) {
	Need need;
	if (key) {
		need.restrictions.emplace_back(Restriction{*key}).is_result_key = true;
	}
	PathFinder finder(inputs, liveness);
	bool has_key = finder.Visit(plan, need);
	return {has_key, std::move(finder.paths)};
}

} // namespace lbx
