// A query's tree, written as DuckDB's json_serialize_sql writes it. That function takes a query of its own, ten times the time, and knows no dialect: whoever
// evaluates queries without DuckDB must mean the same by them.
#include "../dialect.hpp"

#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/statement/select_statement.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

class TreeWriter final : public Serializer {
public:
	explicit TreeWriter(bool is_sparse) : is_sparse(is_sparse) {
		options.serialize_enum_as_string = true;
		options.serialize_default_values = true;
	}

	static string Of(const SelectStatement &statement, bool is_sparse) {
		TreeWriter writer(is_sparse);
		writer.OnObjectBegin();
		statement.Serialize(writer);
		writer.OnObjectEnd();
		return std::move(writer.text);
	}

protected:
	void OnPropertyBegin(const field_id_t, const char *tag) override {
		Member member{text.size(), 0, is_first};
		Separate();
		Quote(tag, strlen(tag));
		text += ':';
		member.value = text.size();
		members.push_back(member);
		is_first = true;
	}
	void OnPropertyEnd() override {
		auto member = members.back();
		members.pop_back();
		auto value = std::string_view(text).substr(member.value);
		bool is_dropped = is_sparse && (value == "null" || value == "\"\"" || value == "[]" || value == "{}");
		text.resize(is_dropped ? member.begin : text.size());
		is_first = is_dropped && member.is_first;
	}
	void OnOptionalPropertyBegin(const field_id_t id, const char *tag, bool present) override {
		if (present) {
			OnPropertyBegin(id, tag);
		}
	}
	void OnOptionalPropertyEnd(bool present) override {
		if (present) {
			OnPropertyEnd();
		}
	}
	void OnObjectBegin() override {
		Open('{');
	}
	void OnObjectEnd() override {
		Close('}');
	}
	void OnListBegin(idx_t) override {
		Open('[');
	}
	void OnListEnd() override {
		Close(']');
	}
	void OnNullableBegin(bool present) override {
		if (!present) {
			WriteNull();
		}
	}
	void OnNullableEnd() override {
	}
	void WriteNull() override {
		Put("null");
	}
	void WriteValue(bool value) override {
		Put(value ? "true" : "false");
	}
	void WriteValue(uint8_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(int8_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(uint16_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(int16_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(uint32_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(int32_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(uint64_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(int64_t value) override {
		Put(std::to_string(value));
	}
	void WriteValue(hugeint_t value) override {
		Put("{\"upper\":" + std::to_string(value.upper) + ",\"lower\":" + std::to_string(value.lower) + "}");
	}
	void WriteValue(uhugeint_t value) override {
		Put("{\"upper\":" + std::to_string(value.upper) + ",\"lower\":" + std::to_string(value.lower) + "}");
	}
	void WriteValue(float value) override {
		WriteValue(static_cast<double>(value));
	}
	void WriteValue(double value) override {
		char digits[40];
		// "-0" would be read as an integer, which has no sign.
		snprintf(digits, sizeof(digits), value == 0 ? "%.1f" : "%.17g", value);
		Put(std::isfinite(value) ? digits : "null");
	}
	void WriteValue(const string_t value) override {
		Separate();
		Quote(value.GetData(), value.GetSize());
	}
	void WriteValue(const string &value) override {
		Separate();
		Quote(value.data(), value.size());
	}
	void WriteValue(const char *value) override {
		Separate();
		Quote(value, strlen(value));
	}
	// Bytes of constants: no text of a client's makes them before it is bound.
	void WriteDataPtr(const_data_ptr_t, idx_t) override {
		WriteNull();
	}

private:
	void Separate() {
		if (!is_first) {
			text += ',';
		}
		is_first = false;
	}
	void Put(const string &value) {
		Separate();
		text += value;
	}
	void Open(char bracket) {
		Separate();
		text += bracket;
		is_first = true;
	}
	void Close(char bracket) {
		text += bracket;
		is_first = false;
	}
	void Quote(const char *data, idx_t size) {
		text += '"';
		for (idx_t i = 0; i < size; i++) {
			auto byte = static_cast<unsigned char>(data[i]);
			if (byte == '"' || byte == '\\') {
				text += '\\';
				text += data[i];
			} else if (byte < 0x20) {
				char escaped[8];
				snprintf(escaped, sizeof(escaped), "\\u%04x", byte);
				text += escaped;
			} else {
				text += data[i];
			}
		}
		text += '"';
	}

	// One that is being written: where it begins in the text, and where its value does.
	struct Member {
		idx_t begin;
		idx_t value;
		bool is_first;
	};

	const bool is_sparse;
	vector<Member> members;
	string text;
	// Nothing stands before what comes next in its object, list or property.
	bool is_first = true;
};

} // namespace

} // namespace lbx

char *lbx_query_tree(duckdb_connection connection, const char *sql, lbx_tree_form form) {
	using namespace duckdb;
	try {
		auto &own = *reinterpret_cast<Connection *>(connection);
		auto state = lbx::DialectState::Of(*own.context);
		Parser parser(own.context->GetParserOptions());
		parser.ParseQuery(sql);
		auto &statements = parser.statements;
		if (statements.size() != 1 || statements[0]->type != StatementType::SELECT_STATEMENT) {
			return nullptr;
		}
		if (form == LBX_TREE_IN_DIALECT || form == LBX_TREE_EXACT) {
			bool is_exact = form == LBX_TREE_EXACT;
			own.context->ClearInterrupt();
			own.context->RunFunctionInTransaction([&]() { lbx::Translate(*own.context, *statements[0], state->dialect, state->order, true, is_exact); }, false);
		}
		auto tree = lbx::TreeWriter::Of(statements[0]->Cast<SelectStatement>(), form == LBX_TREE_SPARSE);
		return strdup(("{\"error\":false,\"statements\":[" + tree + "]}").c_str());
	} catch (const std::exception &) {
		// The caller asks the engine what is wrong.
		return nullptr;
	}
}
