#include "subcolumns.hpp"

#include "duckdb/parser/keyword_helper.hpp"

namespace lbx {
using namespace duckdb;

child_list_t<LogicalType> FieldsOf(const LogicalType &type) {
	if (type.id() == LogicalTypeId::STRUCT) {
		return StructType::GetChildTypes(type);
	}
	if (type.id() != LogicalTypeId::LIST && type.id() != LogicalTypeId::MAP) {
		return {};
	}
	auto fields = FieldsOf(ListType::GetChildType(type));
	for (auto &field : fields) {
		field.second = LogicalType::LIST(field.second);
	}
	return fields;
}

// Releases before 0.6 did not count the values of a field, so this gives a bound.
static uint64_t DistinctOfField(const lbx_column &field, idx_t rows) {
	auto &known = field.statistics;
	if (known.distinct > 0 || known.null_count >= rows || field.child_count > 0) {
		return known.distinct;
	}
	if (field.encoding == LBX_DICTIONARY || field.encoding == LBX_CONSTANT) {
		return MaxValue<uint64_t>(field.dictionary_count, 1);
	}
	auto span = known.kind == LBX_BOUND_INTEGER ? known.max.low - known.min.low : UINT64_MAX;
	return MinValue<uint64_t>(span, rows - known.null_count - 1) + 1;
}

static lbx_column ColumnOfField(const lbx_column &parent, idx_t field, std::deque<lbx_column> &elements) {
	if (parent.encoding == LBX_STRUCT) {
		return parent.children[field];
	}
	auto column = parent;
	if (parent.encoding == LBX_LIST) {
		column.children = &elements.emplace_back(ColumnOfField(parent.children[0], field, elements));
	} else if (parent.encoding == LBX_ABSENT) {
		column.statistics = {LBX_BOUND_NONE, LBX_NULLS_UNKNOWN};
	}
	return column;
}

// Appends the names and types of all subcolumns of `root`. Rollups and indexes know a column by its name, so none is
// added if one's name is taken.
static void DeclareSubcolumns(column_t root, vector<string> &names, vector<LogicalType> &types, Subcolumns &all) {
	auto first = names.size();
	auto add_fields = [&](column_t parent) {
		auto prefix = parent == root ? "(" + names[root] + ")." : names[parent] + ".";
		idx_t field = 0;
		for (auto &[name, type] : FieldsOf(types[parent])) {
			names.push_back(prefix +
			                (name.find_first_of(".\"") == string::npos ? name : KeywordHelper::WriteQuoted(name, '"')));
			types.push_back(type);
			all.origins.push_back({root, parent, field++});
		}
	};
	add_fields(root);
	for (auto parent = first; parent < names.size() && all.origins.size() <= Subcolumns::COUNT_MAX; parent++) {
		add_fields(parent);
	}
	auto is_taken = [&](const string &name) { return std::count(names.begin(), names.end(), name) > 1; };
	if (all.origins.size() > Subcolumns::COUNT_MAX || std::any_of(names.begin() + first, names.end(), is_taken)) {
		all.origins.resize(all.origins.size() - (names.size() - first));
		names.resize(first);
		types.resize(first);
	}
}

void Snapshot::AddSubcolumns() {
	if (subcolumns || has_facts || IsOfTable()) {
		return;
	}
	auto own = ColumnCount();
	auto all = make_shared_ptr<Subcolumns>();
	for (column_t root = 0; root < own; root++) {
		DeclareSubcolumns(root, names, types, *all);
	}
	if (all->origins.empty()) {
		return;
	}
	for (idx_t i = 0; i < all->origins.size(); i++) {
		all->first_fields.emplace(all->origins[i].parent, own + i);
	}
	for (auto &group : groups) {
		auto &columns = all->columns.emplace_back(group->columns, group->columns + own);
		columns.reserve(ColumnCount());
		for (auto &origin : all->origins) {
			auto &column = columns.emplace_back(ColumnOfField(columns[origin.parent], origin.field, all->elements));
			column.statistics.distinct = DistinctOfField(column, group->rows);
		}
		auto &wider = all->groups.emplace_back(*group);
		std::tie(wider.columns, wider.column_count) = std::tuple(columns.data(), columns.size());
		group = &wider;
	}
	subcolumns = std::move(all);
	not_null.resize(ColumnCount(), false);
	dictionaries.reset(new DictionarySlot[groups.size() * ColumnCount()]);
	SumStatistics();
}

idx_t Snapshot::OwnCount() const {
	return ColumnCount() - (subcolumns ? subcolumns->origins.size() : 0);
}

optional_idx Snapshot::Subcolumn(column_t parent, idx_t field) const {
	bool has_fields = subcolumns && subcolumns->first_fields.count(parent);
	return has_fields ? subcolumns->first_fields.at(parent) + field : optional_idx();
}

column_t Snapshot::RootOf(column_t column) const {
	return column < OwnCount() ? column : subcolumns->origins[column - OwnCount()].root;
}

} // namespace lbx
