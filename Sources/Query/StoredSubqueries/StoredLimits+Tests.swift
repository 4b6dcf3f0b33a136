// Tests of a running server lower the thresholds, so that a small, quick subquery is stored on any machine:
//
//   LBX_TEST_STORED_LIMITS="statementNanosMin=0 creditNanosMin=0 dropsUnprofitable=0"
internal import Glibc

extension StoredLimits {
    /// The defaults, but for what a test has set.
    package static let ofProcess = StoredLimits(
        overriding: unsafe getenv("LBX_TEST_STORED_LIMITS").map { unsafe String(cString: $0) } ?? "")

    /// A misspelt limit ends the process, since its test would otherwise depend on the machine's speed again.
    private init(overriding text: String) {
        self.init()
        for pair in text.split(separator: " ") {
            let parts = pair.split(separator: "=")
            switch (parts.first, parts.last.flatMap { Int($0) }) {
            case ("statementNanosMin"?, let value?): statementNanosMin = value
            case ("creditNanosMin"?, let value?): creditNanosMin = value
            case ("quietSeconds"?, let value?): quietSeconds = Double(value)
            case ("gainFactor"?, let value?): gainFactor = value
            case ("dropsUnprofitable"?, let value?): dropsUnprofitable = value != 0
            default: preconditionFailure("LBX_TEST_STORED_LIMITS cannot set \(pair)")
            }
        }
    }
}
