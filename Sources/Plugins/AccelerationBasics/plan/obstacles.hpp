// Why a rewrite has left a place that it otherwise fits. Code tests the kind, and only people read the text.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

namespace lbx {

struct Obstacle {
	enum Kind : uint8_t {
		NONE,
#define OBSTACLE(name, text) name,
#include "obstacles.def"
#undef OBSTACLE
	};

	Obstacle(Kind kind = NONE, string subject = "") : kind(kind), subject(std::move(subject)) {}
	explicit operator bool() const {
		return kind != NONE;
	}
	bool operator==(const Obstacle &other) const {
		return kind == other.kind && subject == other.subject;
	}

	string Text() const {
		static const char *const texts[] = {
			"",
#define OBSTACLE(name, text) text,
#include "obstacles.def"
#undef OBSTACLE
		};
		return duckdb::StringUtil::Replace(texts[kind], "%s", subject);
	}

	Kind kind;
	string subject;
};

} // namespace lbx
