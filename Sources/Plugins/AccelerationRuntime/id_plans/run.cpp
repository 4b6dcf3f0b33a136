#include "run.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"

namespace lbx::ids {

using namespace duckdb;

// Computing a number for some rows alone takes about so many times as long for each.
static constexpr idx_t SCATTERED_ROW_COST = 8;

idx_t Rows::Bytes() const {
	auto bytes_of = [](const IdsPtr &rows) { return rows ? rows->Bytes() : 0; };
	return bytes_of(of_inputs[0]) + bytes_of(of_inputs[1]) + marks.Bytes() + in_groups.Bytes();
}

// A warm-up is to build what the statement has lacked, and a check is to compute its own answer.
Run::Run(ClientContext &context, const IdPlan &plan)
	: Workspace(context), plan(plan), kernels(context.registered_state->Get<Kernels>(Kernels::KEY)),
	  shares(!IsRerun(context)) {
	for (auto &leaf : plan.leaves) {
		leaves.push_back(leaf.relation ? OpenLeaf(context, leaf) : LeafRows());
	}
}

// The plans of two statements may have their leaves in other orders, so the versions are added up.
string Run::SharedKey(const Node &node, Form form) const {
	lbx_digest key[2] = {node.digest, {}};
	for (idx_t i = 0; i < leaves.size(); i++) {
		if (node.leaves >> i & 1) {
			if (!leaves[i].version) {
				return "";
			}
			key[1].low += leaves[i].version->low;
			key[1].high += leaves[i].version->high;
		}
	}
	return char(form) + string(const_char_ptr_cast(key), sizeof(key));
}

// A statement waits only for what its own part is computed from, and no part is computed from itself. So statements
// that wait for each other's turns cannot form a circle.
template <class T, class Compute>
shared_ptr<const T> Run::Once(const Node &node, Form form, bool is_shared, Compute compute) {
	if (auto known = computed.find({&node, form}); known != computed.end()) {
		return shared_ptr_cast<const Part, const T>(known->second);
	}
	CheckInterrupt();
	auto key = shares && is_shared ? SharedKey(node, form) : "";
	std::optional<CachedObjects::BuildTurn> turn;
	shared_ptr<const Part> part;
	if (!key.empty() && !(part = parts.Find(key))) {
		turn.emplace(context, key);
		part = parts.Find(key);
	}
	if (part) {
		shared_parts++;
	} else if ((part = compute()) && turn && part.use_count() == 1) {
		// What has another owner is the part of another node already.
		parts.Add(context, key, part);
	}
	return shared_ptr_cast<const Part, const T>(computed[{&node, form}] = std::move(part));
}

const Rows &Run::RowsOf(const Relation &relation) {
	return *Once<Rows>(relation, ROWS, true, [&] { return ComputeRows(relation); });
}

// A gather costs less than the memory that would keep it.
IdsPtr Run::IdsOf(const Column &column) {
	bool is_shared = column.kind != Column::TAKEN && column.kind != Column::ROWS && column.kind != Column::ROW_NUMBER;
	return Once<Ids>(column, IDS, is_shared, [&] { return ComputeIds(column); });
}

ValuesPtr Run::ValuesOf(const Column &column) {
	bool is_shared = column.kind != Column::TAKEN && column.kind != Column::PRESENT && !column.type.IsNested();
	return Once<Values>(column, VALUES, is_shared, [&] { return ComputeValues(column); });
}

shared_ptr<const Indirect> Run::IndirectOf(const Column &column) {
	if (!column.time && !column.is_computed_by_ids) {
		return nullptr;
	}
	return Once<Indirect>(column, INDIRECT, true, [&] { return ComputeIndirect(*this, column); });
}

PresencePtr Run::PresenceOf(const Column &column) {
	return Once<Presence>(column, PRESENCE, false, [&]() -> PresencePtr {
		switch (column.kind) {
		case Column::STORED:
			return ReadStoredPresence(*this, column);
		case Column::TAKEN:
			return Gather(*this, PresenceOf(*column.arguments[0]), IdsOf(*column.arguments[1]));
		case Column::CHOICE:
			return ChoosePresence(*this, column);
		default:
			return ValuesOf(column)->presence;
		}
	});
}

RowsPtr Run::ComputeRows(const Relation &relation) {
	switch (relation.kind) {
	case Relation::LEAF:
		return ListLeafRows(*this, leaves[relation.leaf]);
	case Relation::SORTED:
		return Sort(*this, relation);
	case Relation::REVERSED:
		return Reverse(*this, RowsOf(*relation.inputs[0]));
	case Relation::FILTER:
	case Relation::GROUP:
	case Relation::APPEND:
		break;
	default:
		return Join(*this, relation);
	}
	auto rows = make_shared_ptr<Rows>();
	auto count = RowsOf(*relation.inputs[0]).count;
	if (relation.kind == Relation::APPEND) {
		count += RowsOf(*relation.inputs[1]).count;
	} else if (relation.kind == Relation::GROUP) {
		vector<IdsPtr> keys;
		for (auto key : relation.keys) {
			keys.push_back(IdsOf(*key));
		}
		auto groups = NumberGroups(*this, keys, count);
		std::tie(rows->of_inputs[0], rows->of_inputs[Column::GROUP_NUMBERS]) =
			std::tie(groups.first_rows, groups.numbers);
	} else if (auto &test = *relation.keys[0]; test.kind != Column::PRESENT || test.index) {
		auto truths = ValuesOf(test);
		rows->of_inputs[0] = ListRows(*this, truths->Data<uint8_t>(), truths->Present(), count);
	} else if (auto presence = PresenceOf(*test.arguments[0])) {
		rows->of_inputs[0] = ListRows(*this, presence->Data(), nullptr, count);
	}
	rows->count = rows->of_inputs[0] ? rows->of_inputs[0]->count : count;
	return rows;
}

IdsPtr Run::ComputeIds(const Column &column) {
	auto &arguments = column.arguments;
	switch (column.kind) {
	case Column::ROWS:
		return RowsOf(*column.of).of_inputs[column.index];
	case Column::PICKED_ROW:
		return PickRows(*this, column);
	case Column::OTHER_ROW:
		return FindOtherRows(*this, column);
	case Column::ROW_NUMBER: {
		auto count = RowsOf(*column.relation).count;
		auto numbers = NewRows(count, count, false);
		std::iota(numbers->Data(), numbers->Data() + count, 1);
		return numbers;
	}
	case Column::STORED:
		return ReadStoredIds(*this, column);
	case Column::TAKEN:
		return Gather(*this, IdsOf(*arguments[0]), IdsOf(*arguments[1]));
	case Column::APPENDED:
		return Concatenate(*this, Unify(*this, *arguments[0], *arguments[1]));
	default:
		break;
	}
	if (column.kind == Column::CHOICE && (column.prefers_ids || column.type.IsIntegral())) {
		return ChooseIds(*this, column);
	}
	if (auto indirect = IndirectOf(column)) {
		return Gather(*this, IdsOfValues(*this, indirect->values), indirect->places);
	}
	return IdsOfValues(*this, ValuesOf(column));
}

ValuesPtr Run::ComputeValues(const Column &column) {
	auto &arguments = column.arguments;
	switch (column.kind) {
	case Column::STORED:
		return ReadStored(*this, column, nullptr);
	case Column::TAKEN:
		return ValuesAt(*arguments[0], IdsOf(*arguments[1]));
	case Column::APPENDED:
		return AppendValues(*this, *ValuesOf(*arguments[0]), *ValuesOf(*arguments[1]));
	case Column::PRESENT:
		return TestPresence(*this, PresenceOf(*arguments[0]), RowsOf(*column.relation).count, column.index);
	case Column::MARK:
		return Mark(*this, column);
	case Column::AGGREGATE:
		return Aggregate(*this, column);
	case Column::DISTINCT_COUNT:
		return CountDistinct(*this, IdsOf(*arguments[0]), RowsOf(*column.relation).count, IdsOf(*arguments[1]));
	case Column::QUANTILE:
		return FindQuantiles(*this, column, IdsOf(*arguments[0]), RowsOf(*column.relation).count,
		                     ValuesOf(*arguments[1]));
	case Column::WINDOW:
		return ComputeWindow(*this, column);
	default:
		break;
	}
	LBX_INVARIANT(column.kind == Column::COMPUTED || column.kind == Column::CHOICE, "row numbers are read as ids");
	if (auto indirect = IndirectOf(column)) {
		return Gather(*this, indirect->values, indirect->places);
	}
	vector<ValuesPtr> values;
	for (auto argument : arguments) {
		NoteValues(*argument, "an expression reads each row");
		values.push_back(ValuesOf(*argument));
	}
	return Evaluate(*this, column, values, RowsOf(*column.relation).count);
}

ValuesPtr Run::ValuesAt(const Column &column, const IdsPtr &rows) {
	if (!rows) {
		return ValuesOf(column);
	}
	auto cost = KindOf(column.type) == LBX_VALUE_TEXT ? 1 : SCATTERED_ROW_COST;
	if (!computed.count({&column, VALUES}) && rows->count * cost < RowsOf(*column.relation).count) {
		if (column.kind == Column::STORED) {
			return ReadStored(*this, column, rows);
		}
		if (column.kind == Column::TAKEN) {
			return ValuesAt(*column.arguments[0], Gather(*this, IdsOf(*column.arguments[1]), rows));
		}
		// An expression of NULLs need not be NULL, as a missing row's value is.
		if ((column.kind == Column::COMPUTED || column.kind == Column::CHOICE) && !rows->has_nulls &&
		    !computed.count({&column, INDIRECT})) {
			vector<ValuesPtr> values;
			for (auto argument : column.arguments) {
				values.push_back(ValuesAt(*argument, rows));
			}
			return Evaluate(*this, column, values, rows->count);
		}
	}
	if (auto indirect = IndirectOf(column); indirect && rows->count <= indirect->places->count) {
		return Gather(*this, indirect->values, Gather(*this, indirect->places, rows));
	}
	return Gather(*this, ValuesOf(column), rows);
}

void Run::NoteValues(const Column &column, const char *reason) {
	if (column.prefers_ids && !column.name.empty()) {
		notes.insert(column.name + ": " + reason);
	}
}

} // namespace lbx::ids
