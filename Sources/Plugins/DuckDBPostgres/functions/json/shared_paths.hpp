// All paths that a statement reads in one column of JSON documents, found in one pass over each document. That pass
// also stands for a cast of the document:
//
//   body::jsonb -> 'money' ->> 'value'     body::json ->> 'event'     attrs #>> '{user,plan}'
//
// It never fails. Where it refuses a document, the calls as they were written decide, and have the errors.
#pragma once
#include "../binding.hpp"

namespace lbx {

struct JsonKeyPath {
	// Nothing for another expression, and for steps that are not constant or may be places in an array.
	static std::optional<JsonKeyPath> Of(const duckdb::Expression &expression);

	// Inside that expression, below any cast.
	const duckdb::Expression *document = nullptr;
	vector<string> keys;
	// As ->> gives it.
	bool is_text = false;
	bool has_cast = false, is_cast_to_jsonb = false;
};

// Calls `visit` for each longest path whose document is a column or a reference.
void VisitJsonPaths(Bound &expression, const std::function<void(Bound &, const JsonKeyPath &)> &visit);

class JsonPaths {
public:
	// One thread's results, by the paths' numbers. They are valid until its next document.
	struct Found {
		std::vector<std::optional<std::string_view>> values;
		std::vector<string> texts;
	};

	// Returns its number. Equal paths share one.
	uint32_t Add(const JsonKeyPath &path);
	uint32_t Count() const { return paths.size(); }
	bool HasCast() const { return has_cast; }
	// Whether the calls as they were written would read a document more than once.
	bool SparesPasses() const { return mentions > 1 || has_cast; }
	// Equal only for equal paths.
	string Description() const;
	// False if it refuses the document.
	bool Find(std::string_view document, Found &found) const;

private:
	// The keys as a tree, whose root is the document.
	struct Node {
		string key;
		vector<uint32_t> children;
		// The numbers of the paths that end here, and of those that end below.
		vector<uint32_t> ending, below;
	};
	class Scanner;

	vector<JsonKeyPath> paths;
	vector<Node> nodes{Node()};
	idx_t mentions = 0;
	bool has_cast = false;
};

} // namespace lbx
