#include "terms.hpp"
#include "../types/hstore.hpp"
#include "../json/json.hpp"
#include "search.hpp"
#include "trigrams.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// FNV-1a, and never 0.
uint32_t TermOf(std::string_view text, std::string_view key = {}) {
	uint32_t hash = 2166136261;
	for (auto part : {key, text}) {
		for (uint8_t byte : part) {
			hash = (hash ^ byte) * 16777619;
		}
	}
	return std::max<uint32_t>(hash, 1);
}

uint32_t TermOf(Trigram trigram) {
	return TermOf(std::string_view(const_char_ptr_cast(&trigram), sizeof(trigram)));
}

bool HasTrigrams(const LogicalType &type) {
	return type == TEXT || type.GetAlias() == "citext";
}

// Every key, and every scalar with the key that it stands under.
void AddTermsOf(const Json &json, std::string_view key, Terms &terms) {
	for (idx_t i = 0; i < json.items.size(); i++) {
		if (json.kind == Json::OBJECT) {
			terms.push_back(TermOf(json.keys[i]));
		}
		AddTermsOf(json.items[i], json.kind == Json::OBJECT ? json.keys[i] : key, terms);
	}
	if (json.kind == Json::NUMBER) {
		// 1.0 is 1.
		terms.push_back(TermOf(json.text.substr(0, json.text.find_last_not_of("0.-") + 1), key));
	} else if (json.kind < Json::ARRAY) {
		terms.push_back(TermOf(json.ToPlain().value_or(""), key));
	}
}

// Equal elements of these arrays have equal texts.
bool HasTerms(const LogicalType &type) {
	if (type.id() != LogicalTypeId::LIST) {
		return type == JsonbType() || type == HstoreType() || type.GetAlias() == "tsvector" || HasTrigrams(type);
	}
	auto &element = ListType::GetChildType(type);
	if (element.id() == LogicalTypeId::LIST) {
		return HasTerms(element);
	}
	return element.IsIntegral() || element == TEXT || element == LogicalType::UUID || element == LogicalType::DATE || element.id() == LogicalTypeId::ENUM;
}

Terms TermsOf(const Value &value) {
	Terms terms;
	if (value.IsNull()) {
		return terms;
	}
	if (value.type().id() == LogicalTypeId::LIST) {
		for (auto &element : ListValue::GetChildren(value)) {
			if (element.type().id() == LogicalTypeId::LIST) {
				auto inner = TermsOf(element);
				terms.insert(terms.end(), inner.begin(), inner.end());
			} else if (!element.IsNull()) {
				terms.push_back(TermOf(element.ToString()));
			}
		}
	} else if (value.type() == JsonbType()) {
		AddTermsOf(Json::Parse(StringValue::Get(value)), {}, terms);
	} else if (value.type() == HstoreType()) {
		AddTermsOf(ReadHstore(StringValue::Get(value)), {}, terms);
	} else if (HasTrigrams(value.type())) {
		for (auto trigram : TrigramsOf(StringValue::Get(value))) {
			terms.push_back(TermOf(trigram));
		}
	} else {
		for (auto &entry : Document::Read(StringValue::Get(value)).lexemes) {
			terms.push_back(TermOf(entry.first));
		}
	}
	std::sort(terms.begin(), terms.end());
	terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
	return terms;
}

Terms WantedBy(const Search &search) {
	if (search.kind == Search::LEXEME && !search.is_prefix) {
		return {TermOf(search.lexeme), 0};
	}
	if (search.parts.size() != 2) {
		return {};
	}
	auto left = WantedBy(search.parts[0]), right = WantedBy(search.parts[1]);
	if (search.kind == Search::OR) {
		if (left.empty() || right.empty()) {
			return {};
		}
		// One list of either side, as one list.
		left.erase(std::find(left.begin(), left.end(), 0), left.end());
		right.erase(std::find(right.begin(), right.end(), 0) + 1, right.end());
	}
	left.insert(left.end(), right.begin(), right.end());
	return left;
}

bool HasTerm(const string_t &terms, uint32_t term) {
	for (idx_t low = 0, high = terms.GetSize() / sizeof(term); low < high;) {
		auto middle = (low + high) / 2;
		auto found = Load<uint32_t>(const_data_ptr_cast(terms.GetData()) + middle * sizeof(term));
		if (found == term) {
			return true;
		}
		(found < term ? low : high) = middle + (found < term);
	}
	return false;
}

// A row has NULL for its terms where it was written while the index was dropped.
bool HasWanted(const Row &row) {
	if (row.HasNull()) {
		return true;
	}
	auto wanted = row.Text(1);
	bool has_one = false;
	for (idx_t at = 0; at + sizeof(uint32_t) <= wanted.size(); at += sizeof(uint32_t)) {
		auto term = Load<uint32_t>(const_data_ptr_cast(wanted.data()) + at);
		if (term == 0 && !has_one) {
			return false;
		}
		has_one = term != 0 && (has_one || HasTerm(row.Get<string_t>(0), term));
	}
	return true;
}

} // namespace

Terms WantedTerms(const string &operation, const LogicalType &value, const Value &query) {
	if (query.IsNull()) {
		return {};
	}
	if (HasTrigrams(value) != (operation == "~~")) {
		return {};
	}
	if (operation == "~~") {
		Terms wanted;
		for (auto trigram : TrigramsOf(StringValue::Get(query), true)) {
			wanted.insert(wanted.end(), {TermOf(trigram), 0});
		}
		return wanted;
	}
	if (operation == "@@") {
		return query.type().GetAlias() == "tsquery" ? WantedBy(Search::Read(StringValue::Get(query))) : Terms();
	}
	if (operation == "`!") {
		return {TermOf(StringValue::Get(query)), 0};
	}
	Terms wanted;
	if (query.type() == (operation[0] == '`' ? LogicalType::LIST(TEXT) : value)) {
		auto terms = TermsOf(query);
		for (auto term : terms) {
			wanted.push_back(term);
			if (operation == "@>" || operation == "`!&" || term == terms.back()) {
				wanted.push_back(0);
			}
		}
	}
	return wanted;
}

void AddTerms(Functions &functions) {
	ScalarFunction terms("lbx_terms", {LogicalType::ANY}, LogicalType::BLOB, [](DataChunk &input, ExpressionState &state, Vector &result) {
		auto make = [&](const Row &row) {
			auto found = TermsOf(input.data[0].GetValue(row.row));
			return string(const_char_ptr_cast(found.data()), found.size() * sizeof(uint32_t));
		};
		RunRows(input, result, make, true, &state);
	});
	terms.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	terms.SetBindCallback([](ClientContext &, ScalarFunction &, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		if (auto &type = arguments[0]->return_type; !HasTerms(type)) {
			Fail("LBX-0002", "42704",
			     "data type " + StringUtil::Lower(type.ToString()) +
			         " has no default operator class for access method \"gin\"\nIt takes jsonb, hstore, tsvector, texts with gin_trgm_ops, and arrays of integers, "
			         "texts, labels, uuids or dates.");
		}
		return nullptr;
	});
	functions.Add(terms);
	// It cannot fail, so the scan runs it before the condition that it stands for.
	functions.ReplaceInMain(EachWithNull("lbx_has_terms", {LogicalType::BLOB, LogicalType::BLOB}, LogicalType::BOOLEAN, HasWanted));
}

} // namespace lbx
