// A projection or an aggregate reads each JSON document once for all its paths (shared_paths.hpp):
//
//   SELECT body::json ->> 'a', body::json ->> 'b' FROM r
//   =>  SELECT CASE WHEN m.found THEN m.p0 ELSE body::json ->> 'a' END, … FROM (SELECT body, members(body) AS m FROM r)
#include "../functions/json/shared_paths.hpp"
#include "../functions/rows.hpp"
#include "Plugins/DuckDBScan/scan.hpp"
#include "passes.hpp"

#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/planner/binder.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_get.hpp"
#include "duckdb/planner/operator/logical_projection.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The calls as they were written remember their results for such a vector (dictionary_cache.cpp). A cast does not.
bool HasSmallDictionary(const Vector &values) {
	if (values.GetVectorType() != VectorType::DICTIONARY_VECTOR || DictionaryVector::DictionaryId(values).empty()) {
		return false;
	}
	auto size = DictionaryVector::DictionarySize(values);
	return size.IsValid() && size.GetIndex() <= 4 * STANDARD_VECTOR_SIZE;
}

// The first field says whether the others hold the paths' values.
void RunMembers(const JsonPaths &paths, DataChunk &input, ExpressionState &state, Vector &result) {
	auto &fields = StructVector::GetEntries(result);
	auto is_found = FlatVector::GetData<bool>(*fields[0]);
	bool is_spared = !paths.HasCast() && HasSmallDictionary(input.data[0]);
	JsonPaths::Found found;
	Row row(input);
	for (row.row = 0; row.row < input.size(); row.row++) {
		StopIfCancelled(&state);
		bool has_values = !is_spared && !row.IsNull(0) && paths.Find(row.Text(0), found);
		is_found[row.row] = has_values;
		for (idx_t number = 0; number < paths.Count(); number++) {
			Store(*fields[number + 1], row.row, has_values ? found.values[number] : std::nullopt);
		}
	}
}

struct SharedDocument {
	Bound column;
	JsonPaths paths;
	child_list_t<LogicalType> fields{{"found", LogicalType::BOOLEAN}};
	// Of the struct, in the projection below.
	Bound members;

	// The description tells this call from one with other paths, wherever plans are compared.
	Bound MembersCall() const {
		auto run = [paths = paths](DataChunk &input, ExpressionState &state, Vector &result) {
			RunMembers(paths, input, state, result);
		};
		auto type = LogicalType::STRUCT(fields);
		ScalarFunction function("lbx_json_members", {column->return_type, TEXT}, type, run);
		function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
		return make_uniq<BoundFunctionExpression>(type, std::move(function),
		                                          Arguments(column->Copy(), BoundText(paths.Description())), nullptr);
	}
};

void ShareInOperator(Binder &binder, LogicalOperator &op) {
	column_binding_map_t<SharedDocument> documents;
	vector<std::tuple<Bound *, SharedDocument *, idx_t>> mentions;
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
		VisitJsonPaths(*expression, [&](Bound &place, const JsonKeyPath &path) {
			auto &document = documents[path.document->Cast<BoundColumnRefExpression>().binding];
			document.column = path.document->Copy();
			auto field = document.paths.Add(path) + 1;
			if (field == document.fields.size()) {
				document.fields.emplace_back("p" + std::to_string(field), place->return_type);
			}
			mentions.emplace_back(&place, &document, field);
		});
	});
	if (std::none_of(documents.begin(), documents.end(), [](auto &own) { return own.second.paths.SparesPasses(); })) {
		return;
	}
	auto below = make_uniq<LogicalProjection>(binder.GenerateTableIndex(), vector<Bound>());
	auto add = [&](Bound value) {
		below->expressions.push_back(std::move(value));
		return ColumnBinding(below->table_index, below->expressions.size() - 1);
	};
	column_binding_map_t<ColumnBinding> passed;
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) {
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(*expression, [&](auto &column, Bound &) {
			auto [known, is_new] = passed.try_emplace(column.binding);
			column.binding = known->second = is_new ? add(column.Copy()) : known->second;
		});
	});
	for (auto [place, document, field] : mentions) {
		if (!document->paths.SparesPasses()) {
			continue;
		}
		if (!document->members) {
			auto type = LogicalType::STRUCT(document->fields);
			document->members = make_uniq<BoundColumnRefExpression>(type, add(document->MembersCall()));
		}
		auto extract = [&, document = document](idx_t index) {
			auto name = BoundText(document->fields[index].first);
			return EngineCall(binder.context, "struct_extract", Arguments(document->members->Copy(), std::move(name)));
		};
		if (auto value = extract(field); value->return_type == (*place)->return_type) {
			auto name = (*place)->GetName();
			*place = make_uniq<BoundCaseExpression>(extract(0), std::move(value), std::move(*place));
			(*place)->SetAlias(name);
		}
	}
	below->SetEstimatedCardinality(op.children[0]->EstimateCardinality(binder.context));
	below->AddChild(std::move(op.children[0]));
	op.children[0] = std::move(below);
}

void ShareInPlan(Binder &binder, LogicalOperator &op) {
	for (auto &child : op.children) {
		ShareInPlan(binder, *child);
	}
	if (op.type == LogicalOperatorType::LOGICAL_PROJECTION ||
	    op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		ShareInOperator(binder, op);
	}
}

} // namespace

bool ReadsShards(LogicalOperator &plan) {
	if (plan.type == LogicalOperatorType::LOGICAL_GET) {
		auto &get = plan.Cast<LogicalGet>();
		return get.function.name == "lbx_scan" && get.bind_data && get.bind_data->Cast<ScanBindData>().entry->Shards();
	}
	return std::any_of(plan.children.begin(), plan.children.end(), [](auto &child) { return ReadsShards(*child); });
}

// The call is in no catalog, so it cannot be sent to a shard.
void ShareJsonPaths(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (!ReadsShards(*plan)) {
		ShareInPlan(input.optimizer.binder, *plan);
	}
}

} // namespace lbx
