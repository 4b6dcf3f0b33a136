#include "invariant.hpp"

#include "engine.hpp"
#include "lbx_invariant.h"

namespace lbx {

static void (*report_invariant)(const char *rule, const char *place) = nullptr;
static bool costly_checks = false;

bool RunsCostlyChecks() {
	return costly_checks;
}

void FailInvariant(const char *rule, const char *file, int line) {
	const std::string place = std::string(file) + ":" + std::to_string(line);
	if (report_invariant) {
		report_invariant(rule, place.c_str());
	}
	throw duckdb::InvalidInputException("LBX-0005: an internal check failed at %s: %s\n"
	                                    "Run the statement again, and report this error with the server's log.",
	                                    place, rule);
}

} // namespace lbx

void lbx_invariant_install(void (*report)(const char *rule, const char *place), bool runs_costly_checks) {
	lbx::report_invariant = report;
	lbx::costly_checks = runs_costly_checks;
}
