import Foundation

/// The cases of a test that runs scripts. When scripts/test repeats a test, TEST_CASES has those that failed, one on
/// each line, so that the others' minutes are not spent again.
func scriptCases(_ all: [String]) -> [String] {
    let named = (ProcessInfo.processInfo.environment["TEST_CASES"] ?? "").split(separator: "\n").map(String.init)
    let failed = all.filter(named.contains)
    return failed.isEmpty ? all : failed
}
