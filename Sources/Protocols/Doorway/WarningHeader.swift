package import Base

/// A statement's warnings as a response header, for HTTP and Flight SQL.
package enum WarningHeader {
    package static let name: String = "leibrix-warning"
    /// Proxies and gRPC clients refuse large headers.
    private static let bytesMax: Int = 2_000

    /// The messages with "; " between them, percent-encoded beyond printable ASCII. nil without any.
    package static func value(_ warnings: [LeibrixError]) -> String? {
        guard !warnings.isEmpty else { return nil }
        var value: String = ""
        for scalar in warnings.map(\.message).joined(separator: "; ").unicodeScalars where value.utf8.count < bytesMax {
            value += PercentEncoding.encoded(scalar.utf8) { (32..<127).contains($0) && $0 != UInt8(ascii: "%") }
        }
        return value
    }
}

extension DoorExecution {
    /// For protocols that have no place for mere notices.
    package func takeWarnings() -> [LeibrixError] { takeNotices().filter { $0.level == .warning } }
}
