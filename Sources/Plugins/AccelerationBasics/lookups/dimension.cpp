#include "dimension.hpp"
#include "join_conditions.hpp"
#include "lookups.hpp"

namespace lbx {
using namespace duckdb;

static_assert(LBX_ROW_GROUP_ROWS <= Dimension::GROUP_PLACES);

unique_ptr<Dimension> Dimension::Copy() const {
	auto copy = make_uniq<Dimension>();
	std::tie(copy->relation, copy->is_table, copy->table, copy->distinct, copy->matches_null, copy->allows_duplicates) =
		std::tie(relation, is_table, table, distinct, matches_null, allows_duplicates);
	std::tie(copy->derived, copy->facts, copy->shares_index, copy->hides_rows) =
		std::tie(derived, facts, shares_index, hides_rows);
	for (auto &key : keys) {
		copy->keys.push_back(key->Copy());
	}
	for (auto &condition : conditions) {
		copy->conditions.push_back(condition->Copy());
	}
	if (HasValidity()) {
		copy->from = {from.value->Copy(), from.is_inclusive, from.is_open_if_null};
		copy->until = {until.value->Copy(), until.is_inclusive, until.is_open_if_null};
	}
	return copy;
}

void Dimension::EachExpression(const std::function<void(Bound &)> &visit) {
	std::for_each(keys.begin(), keys.end(), visit);
	if (HasValidity()) {
		visit(from.value);
		visit(until.value);
	}
	std::for_each(conditions.begin(), conditions.end(), visit);
}

vector<const Expression *> Dimension::IndexedValues() const {
	vector<const Expression *> values;
	for (auto &key : keys) {
		values.push_back(key.get());
	}
	if (HasValidity()) {
		values.insert(values.end(), {from.value.get(), until.value.get()});
	}
	return values;
}

bool Dimension::Seal(const shared_ptr<Snapshot> &snapshot, const ExpressionSettings &settings) {
	rows = snapshot;
	held_rows = derived.IsValid() || is_extract ? snapshot : nullptr;
	definition = std::to_string(relation.size()) + ":" + relation + (allows_duplicates ? " any " : " one ");
	for (bool flag : matches_null) {
		definition += flag ? "n" : "k";
	}
	for (auto bound : {&from, &until}) {
		definition += !HasValidity() ? "-" : std::to_string(2 * bound->is_inclusive + bound->is_open_if_null);
	}
	bool is_complete = true;
	EachExpression([&](Bound &expression) {
		NameColumns(expression, snapshot->names);
		EachColumn(*expression, [&](auto &column) { is_complete &= !column.return_type.IsNested(); });
		auto signature = Signature(*expression, settings);
		is_complete &= !signature.empty();
		definition += signature;
		has_nested_table |= LooksUpTable(*expression) || expression->HasParameter();
	});
	version = is_complete ? PlacesOf(*snapshot) : "";
	if (shares_index) {
		auto all = Copy();
		all->shares_index = false;
		all->conditions.clear();
		all->Seal(snapshot, settings);
		unfiltered = shared_ptr<const Dimension>(all.release());
	}
	return is_complete;
}

bool Dimension::ReadsTable() const {
	return is_table || has_nested_table;
}

shared_ptr<Snapshot> Dimension::Rows() const {
	if (auto held = rows.lock()) {
		return held;
	}
	throw BinderException("lbx:replan relation \"%s\" was replaced after the statement was planned", relation);
}

} // namespace lbx
