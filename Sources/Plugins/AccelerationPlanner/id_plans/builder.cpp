#include "builder.hpp"

namespace lbx::ids {

using namespace duckdb;

// Views over views can double a plan at each level.
static constexpr idx_t PLAN_COLUMNS_MAX = 8192;

static bool IsKeyType(const LogicalType &type) {
	return KindOf(type) == LBX_VALUE_TEXT || type.id() == LogicalTypeId::UUID;
}

Builder::Builder(ClientContext &context)
	: context(context), plan(make_shared_ptr<IdPlan>()), is_utc(ExpressionSettings::Of(context).IsUTC()) {}

const Relation *Builder::AddLeaf(const Digest &digest, double rows) {
	auto &known = relations[digest];
	if (known) {
		return known;
	}
	if (plan->leaves.size() == IdPlan::LEAVES_MAX) {
		throw Declined{Obstacle::LARGE_EXPRESSIONS};
	}
	auto &leaf = plan->relations.emplace_back(Relation{{digest, uint64_t(1) << plan->leaves.size()}, Relation::LEAF});
	std::tie(leaf.leaf, leaf.rows) = std::tuple(plan->leaves.size(), rows);
	plan->leaves.emplace_back();
	return known = &leaf;
}

const Relation *Builder::Add(Relation relation) {
	DigestWriter writer;
	writer.Add(string("relation")).Add(uint64_t(relation.kind)).Add(uint64_t(relation.keys.size()));
	auto add = [&](const Node *node) {
		writer.Add(node->digest);
		relation.leaves |= node->leaves;
	};
	std::for_each(relation.inputs.begin(), relation.inputs.end(), add);
	for (auto key : relation.keys) {
		add(Readable(key));
	}
	for (auto &comparison : relation.comparisons) {
		add(Readable(comparison.left));
		add(Readable(comparison.right));
		writer.Add(uint64_t(comparison.type));
	}
	for (auto &order : relation.orders) {
		add(Readable(order.column));
		writer.Add(uint64_t(order.direction)).Add(uint64_t(order.nulls));
	}
	relation.digest = *writer.Finish();
	auto &known = relations[relation.digest];
	return known ? known : known = &plan->relations.emplace_back(std::move(relation));
}

const Relation *Builder::Filter(const Column *condition) {
	return Add(
		Relation{{}, Relation::FILTER, {condition->relation}, {condition}, {}, {}, 0, condition->relation->rows});
}

const Relation *Builder::Join(Relation::Kind kind, const Relation *left, const Relation *right,
                              vector<Comparison> comparisons) {
	auto rows =
		kind == Relation::INNER_JOIN || kind == Relation::LEFT_JOIN ? MaxValue(left->rows, right->rows) : left->rows;
	return Add(Relation{{}, kind, {left, right}, {}, std::move(comparisons), {}, 0, rows});
}

const Relation *Builder::Group(const Relation *input, Columns keys) {
	// Groups come in the order of their first rows, whatever the order of the keys.
	std::sort(keys.begin(), keys.end(), [](auto a, auto b) { return a->digest < b->digest; });
	keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
	double groups = 1;
	for (auto key : keys) {
		groups = MinValue(groups * key->distinct, input->rows);
	}
	return Add(Relation{{}, Relation::GROUP, {input}, std::move(keys), {}, {}, 0, MaxValue(groups, 1.0)});
}

const Relation *Builder::Sorted(const Relation *input, const Column *groups, vector<SortKey> orders) {
	return Add(Relation{
		{}, Relation::SORTED, {input}, Columns(groups != nullptr, groups), {}, std::move(orders), 0, input->rows});
}

const Relation *Builder::Reversed(const Relation *sorted) {
	return Add(Relation{{}, Relation::REVERSED, {sorted}, {}, {}, {}, 0, sorted->rows});
}

const Relation *Builder::Append(const Relation *first, const Relation *second) {
	return Add(Relation{{}, Relation::APPEND, {first, second}, {}, {}, {}, 0, first->rows + second->rows});
}

const Column *Builder::Add(Column column, DigestWriter options) {
	options.Add(uint64_t(column.kind)).Add(column.type).Add(column.index).Add(column.relation->digest);
	options.Add(column.of ? column.of->digest : Digest());
	column.leaves = column.relation->leaves | (column.of ? column.of->leaves : 0);
	Obstacle obstacle;
	for (auto argument : column.arguments) {
		options.Add(argument->digest);
		column.leaves |= argument->leaves;
		auto own = obstacles.find(argument);
		obstacle = own == obstacles.end() ? obstacle : own->second;
	}
	auto digest = options.Finish();
	if (!digest) {
		return Unreadable(column.relation, column.type, Obstacle::NO_SIGNATURE);
	}
	if (plan->columns.size() == PLAN_COLUMNS_MAX) {
		throw Declined{Obstacle::LARGE_EXPRESSIONS};
	}
	auto &known = columns[column.digest = *digest];
	if (!known) {
		column.number = plan->columns.size();
		column.distinct = MinValue(column.distinct > 0 ? column.distinct : INFINITY, column.relation->rows);
		column.prefers_ids |= IsKeyType(column.type);
		known = &plan->columns.emplace_back(std::move(column));
		if (obstacle) {
			obstacles[known] = obstacle;
		}
	}
	return known;
}

const Column *Builder::Unreadable(const Relation *relation, const LogicalType &type, const Obstacle &obstacle) {
	auto column =
		Add({{}, Column::COMPUTED, relation, type, {}, plan->columns.size()}, DigestWriter().Add(string("unreadable")));
	obstacles[column] = obstacle;
	return column;
}

const Column *Builder::Readable(const Column *column) const {
	auto found = obstacles.find(column);
	return found == obstacles.end() ? column : throw Declined{found->second};
}

const Column *Builder::Stored(const Relation *leaf, column_t index, const string &name, const LogicalType &type,
                              double distinct) {
	Column column{{}, Column::STORED, leaf, type, {}, index};
	std::tie(column.name, column.distinct) = std::tie(name, distinct);
	return Add(std::move(column), DigestWriter().Add(name));
}

const Column *Builder::RowsOf(const Relation *relation, idx_t input) {
	return Add({{}, Column::ROWS, relation, RowNumberType(), {}, input, relation});
}

const Column *Builder::GroupNumbers(const Relation *group) {
	Column column{{}, Column::ROWS, group->inputs[0], RowNumberType(), {}, Column::GROUP_NUMBERS, group};
	column.distinct = group->rows;
	return Add(std::move(column));
}

const Column *Builder::RowNumbers(const Relation *relation) {
	return Add({{}, Column::ROW_NUMBER, relation, RowNumberType()});
}

// A column that has passed several operators is gathered once, by numbers that it shares with its neighbours.
const Column *Builder::Taken(const Column *source, const Column *rows) {
	if (source->kind == Column::TAKEN && source->type != RowNumberType()) {
		return Taken(source->arguments[0], Taken(source->arguments[1], rows));
	}
	Column column{{}, Column::TAKEN, rows->relation, source->type, {source, rows}};
	std::tie(column.distinct, column.prefers_ids, column.name) =
		std::tie(source->distinct, source->prefers_ids, source->name);
	auto taken = Add(std::move(column));
	// A copy for each partner could be far larger than its source.
	std::function<bool(const Column &)> is_subset = [&](const Column &own) {
		return own.kind == Column::TAKEN ? is_subset(*own.arguments[0]) && is_subset(*own.arguments[1])
		                                 : own.kind == Column::ROWS && own.index == 0 && own.of->inputs.size() == 1;
	};
	if (source->type.IsNested() && !is_subset(*rows)) {
		obstacles[taken] = Obstacle::NESTED_OF_SUBQUERY;
	}
	return taken;
}

const Column *Builder::Present(const Column *column, bool is_negated) {
	Column test{{}, Column::PRESENT, column->relation, LogicalType::BOOLEAN, {column}, is_negated};
	test.distinct = 2;
	return Add(std::move(test));
}

const Column *Builder::Choice(const Column *condition, const Column *first, const Column *second) {
	Column column{{}, Column::CHOICE, first->relation, first->type, {condition, first}};
	std::tie(column.distinct, column.prefers_ids, column.name) =
		std::tie(first->distinct, first->prefers_ids, first->name);
	if (second) {
		column.arguments.push_back(second);
		column.name = second->distinct > first->distinct ? second->name : first->name;
		column.distinct += second->distinct;
		column.prefers_ids &= second->prefers_ids;
	}
	return Add(std::move(column));
}

} // namespace lbx::ids
