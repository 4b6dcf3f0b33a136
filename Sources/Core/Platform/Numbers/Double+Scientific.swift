internal import Glibc

extension Double {
    /// Rounded exactly to 1...17 significant digits, as `1.50e+03`.
    package func scientific(digits: Int) -> String {
        unsafe withVaList([Int32(digits - 1), self]) { arguments in
            unsafe String(unsafeUninitializedCapacity: 32) { space in
                unsafe space.withMemoryRebound(to: CChar.self) { min(Int(unsafe vsnprintf($0.baseAddress, 32, "%.*e", arguments)), 31) }
            }
        }
    }
}
