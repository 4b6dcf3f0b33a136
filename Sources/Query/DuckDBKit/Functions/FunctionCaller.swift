internal import CDuckDB

/// The connection whose statement runs the body of a function or a cast. Only such a body may ask.
package enum FunctionCaller {
    @TaskLocal private static var address: UInt = 0

    static func with<Result>(_ caller: UnsafeMutableRawPointer?, _ body: () -> Result) -> Result {
        $address.withValue(UInt(bitPattern: caller), operation: body)
    }

    static func noteRead(_ state: StateDependencies) {
        unsafe lbx_caller_note_state(UnsafeMutableRawPointer(bitPattern: address), state.rawValue)
    }

    package static var scanToken: UInt64 { address == 0 ? 0 : unsafe lbx_caller_token(UnsafeMutableRawPointer(bitPattern: address)) }

    /// The schemas of its search path; the usual ones where it has none.
    package static var schemas: [String] {
        var names: [String] = []
        while address != 0, let name = unsafe lbx_caller_schema(UnsafeMutableRawPointer(bitPattern: address), idx_t(names.count)) {
            unsafe names.append(String(cString: name))
        }
        return names.isEmpty ? ["public", "pg_catalog"] : names.map { $0 == "main" ? "public" : $0 }
    }
}
