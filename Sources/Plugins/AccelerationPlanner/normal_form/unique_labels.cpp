// The labels that repeat are found once for each row group, whichever one is asked for, and are kept while its epoch
// is. A plan is bound to its snapshot, so it never meets rows that were not examined.
#include "unique_labels.hpp"
#include "Plugins/AccelerationBasics/plan/numbering.hpp"
#include "Plugins/DuckDBScan/decode_values.hpp"
#include "Plugins/DuckDBScan/subcolumns.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// One proof examines at most so many new rows. Those of later statements continue it.
constexpr idx_t EXAMINED_ROWS_MAX = 8 << 20;
// With more labels that repeat, or longer ones, any may.
constexpr idx_t REPEATED_LABELS_MAX = 32, REPEATED_LABEL_BYTES_MAX = 256;
constexpr idx_t EXAMINED_COLUMNS_MAX = 256;

struct RepeatedLabels {
	std::set<string> labels;
	bool is_any = false;

	void Add(const string &label) {
		is_any |= label.size() > REPEATED_LABEL_BYTES_MAX ||
		          (labels.insert(label).second && labels.size() > REPEATED_LABELS_MAX);
		if (is_any) {
			labels.clear();
		}
	}
};

// A number for each of the first `count` labels, which is equal where they are.
std::vector<uint32_t> NumberLabels(const lbx_column &labels, idx_t count) {
	std::vector<uint32_t> numbers(count);
	ColumnNumbering numbering;
	for (idx_t start = 0; start < count; start += STANDARD_VECTOR_SIZE) {
		Slice slice{start, nullptr, MinValue<idx_t>(STANDARD_VECTOR_SIZE, count - start)};
		if (labels.encoding == LBX_DICTIONARY) {
			ReadCodes(labels, slice, numbers.data() + start);
		} else {
			Vector texts(LogicalType::VARCHAR);
			DecodeCopy(LogicalType::VARCHAR, labels, slice, texts);
			numbering.Number(texts, slice.count, numbers.data() + start);
		}
	}
	return numbers;
}

RepeatedLabels FindRepeatedLabels(const lbx_column &lists, idx_t rows) {
	RepeatedLabels found;
	if (lists.encoding != LBX_LIST) {
		return found;
	}
	// Lists that repeat as a whole are stored once.
	auto count = lists.dictionary_count > 0 ? lists.dictionary_count : rows;
	auto offsets = lists.dictionary_count > 0 ? lists.dictionary_offsets : static_cast<const uint32_t *>(lists.data);
	auto numbers = NumberLabels(lists.children[0], offsets[count]);
	constexpr uint32_t UNSEEN = UINT32_MAX, NOTED = UINT32_MAX - 1;
	std::vector<uint32_t> last_list(numbers.empty() ? 0 : *std::max_element(numbers.begin(), numbers.end()) + 1,
	                                UNSEEN);
	for (uint32_t list = 0; list < count && !found.is_any; list++) {
		for (auto element = offsets[list]; element < offsets[list + 1]; element++) {
			auto &last = last_list[numbers[element]];
			if (last != list) {
				last = last == NOTED ? NOTED : list;
				continue;
			}
			last = NOTED;
			Vector text(LogicalType::VARCHAR);
			DecodeCopy(LogicalType::VARCHAR, lists.children[0], {0, &element, 1}, text);
			if (auto label = text.GetValue(0); !label.IsNull()) {
				found.Add(StringValue::Get(label));
			}
		}
	}
	return found;
}

// What is known of one column of one dataset.
class LabelRecord {
public:
	static shared_ptr<LabelRecord> Of(const Snapshot &rows, column_t column) {
		// They are never destroyed, since statements use them while the process exits.
		static const auto lock = new std::mutex;
		static const auto records = new std::map<std::pair<string, string>, shared_ptr<LabelRecord>>;
		std::lock_guard<std::mutex> guard(*lock);
		std::pair key(rows.dataset.id, rows.names[column]);
		if (records->size() >= EXAMINED_COLUMNS_MAX && !records->count(key)) {
			records->clear();
		}
		auto &record = (*records)[key];
		return record ? record : record = make_shared_ptr<LabelRecord>();
	}

	bool IsUnique(ClientContext &context, const Snapshot &rows, column_t column, const string &label) {
		std::lock_guard<std::mutex> guard(lock);
		return (serial == rows.serial || Examine(context, rows, column)) && !all.is_any && !all.labels.count(label);
	}

private:
	// Returns whether `all` now tells of this snapshot.
	bool Examine(ClientContext &context, const Snapshot &rows, column_t column) {
		decltype(groups) live;
		RepeatedLabels sum;
		idx_t group = 0, examined = 0;
		for (auto [epoch, count] : rows.dataset.epochs) {
			for (uint32_t ordinal = 0; ordinal < count; ordinal++, group++) {
				auto known = groups.find({epoch, ordinal});
				if (known == groups.end() && !sum.is_any && examined < EXAMINED_ROWS_MAX && !context.interrupted) {
					auto &own = rows.Group(group);
					rows.Verify(group, {column});
					auto found = FindRepeatedLabels(own.columns[column], own.rows);
					rows.CheckMemory(group);
					known = groups.emplace(std::pair(epoch, ordinal), std::move(found)).first;
					examined += own.rows;
				}
				if (known != groups.end()) {
					live.insert(*known);
					sum.is_any |= known->second.is_any;
					for (auto &label : known->second.labels) {
						sum.Add(label);
					}
				}
			}
		}
		groups = std::move(live);
		if (groups.size() < rows.GroupCount() && !sum.is_any) {
			return false;
		}
		std::tie(all, serial) = std::tie(sum, rows.serial);
		return true;
	}

	std::mutex lock;
	// By epoch, and the row group's place in it.
	std::map<std::pair<uint64_t, uint32_t>, RepeatedLabels> groups;
	// Of the last snapshot that was examined to its end.
	RepeatedLabels all;
	uint64_t serial = 0;
};

// Follows a list of labels to the subcolumns that it comes from. `fields` are those taken on the way, the last first.
struct LabelProof {
	RuleContext &context;
	const string &label;
	// Views over views can double the branches at each level.
	int steps_left = 256;

	bool OfScan(LogicalGet &scan, idx_t index, const vector<idx_t> &fields) const {
		auto rows = ScanOf(scan)->snapshot.lock();
		if (!rows || rows->dataset.id.empty() || rows->sharding || rows->is_partial) {
			return false;
		}
		auto &id = scan.GetColumnIds()[index];
		optional_idx column = id.IsVirtualColumn() ? optional_idx() : id.GetPrimaryIndex();
		for (auto field = fields.rbegin(); field != fields.rend() && column.IsValid(); field++) {
			column = rows->Subcolumn(column.GetIndex(), *field);
		}
		return column.IsValid() && rows->types[column.GetIndex()] == LogicalType::LIST(LogicalType::VARCHAR) &&
		       LabelRecord::Of(*rows, column.GetIndex())->IsUnique(context.context, *rows, column.GetIndex(), label);
	}

	bool OfColumn(ColumnBinding column, const vector<idx_t> &fields) {
		LogicalOperator *source = nullptr;
		AnyOperator(*context.root, [&](LogicalOperator &op) {
			return (source = op.GetTableIndex() == vector<idx_t>{column.table_index} ? &op : nullptr) != nullptr;
		});
		if (!source || --steps_left < 0) {
			return false;
		}
		auto is_unique_in = [&](const LogicalPlan &rows) {
			auto own = std::move(ColumnsOfPlan(*rows)[column.column_index]);
			return Of(*own, fields);
		};
		if (IsUnionAll(*source)) {
			return std::all_of(source->children.begin(), source->children.end(), is_unique_in);
		}
		if (source->type == LogicalOperatorType::LOGICAL_CTE_REF) {
			return AnyOperator(*context.root, [&](LogicalOperator &op) {
				return op.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE &&
				       op.Cast<LogicalCTE>().table_index == source->Cast<LogicalCTERef>().cte_index &&
				       is_unique_in(op.children[0]);
			});
		}
		if (source->type == LogicalOperatorType::LOGICAL_PROJECTION) {
			return Of(*source->expressions[column.column_index], fields);
		}
		return ScanOf(*source) && OfScan(source->Cast<LogicalGet>(), column.column_index, fields);
	}

	bool Of(const Expression &value, vector<idx_t> fields) {
		if (auto column = ColumnOf(value)) {
			return OfColumn(column->binding, fields);
		}
		auto &name = FunctionName(value);
		if (auto field = ExtractedField(value); field.IsValid() || name == "map_keys") {
			fields.push_back(field.IsValid() ? field.GetIndex() : 0);
		} else if (name == "list_transform" && LambdaOf(value)) {
			if (!IsElement(WithoutFields(*LambdaOf(value), fields))) {
				return false;
			}
		} else if (name != "map_entries") {
			return false;
		}
		return Of(*value.Cast<BoundFunctionExpression>().children[0], std::move(fields));
	}
};

} // namespace

// What the plan does would tell a user under a policy of the hidden rows' labels.
bool IsUniqueLabel(RuleContext &context, const Expression &labels, const Value &label) {
	return label.type().id() == LogicalTypeId::VARCHAR && !context.state.facts->is_untrusted &&
	       LabelProof{context, StringValue::Get(label)}.Of(labels, {});
}

} // namespace lbx
