package import Base
package import ObjectStore
internal import Platform

/// Objects below one location, by names of letters, digits, `-` and `/`. Calls block.
package protocol Bucket: Sendable {
    /// For messages.
    var location: String { get }
    /// nil where there is none.
    func read(_ name: String) throws(LeibrixError) -> [UInt8]?
    func write(_ name: String, _ bytes: [UInt8]) throws(LeibrixError)
    /// False, and nothing is written, where the name is taken.
    func create(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) -> Bool
    /// None of that name is no error.
    func delete(_ name: String) throws(LeibrixError)
    /// Relative to `folder`, those in folders below it included; ascending.
    func names(in folder: String) throws(LeibrixError) -> [String]
}

extension Bucket {
    func damaged(_ name: String) -> LeibrixError {
        LeibrixError(
            .corruptSegment, "\(location)/\(name) is missing, damaged, or of a newer release",
            hint: "Recover it from the bucket's versions, or restore to another time.")
    }
}

/// nil where an object that `read` needs is missing or damaged. A bucket that does not answer still throws.
func unlessDamaged<T>(_ read: () throws(LeibrixError) -> T?) throws(LeibrixError) -> T? {
    do throws(LeibrixError) { return try read() } catch {
        guard error.code == .corruptSegment else { throw error }
        return nil
    }
}

package struct S3Bucket: Bucket {
    package let location: String
    private let client: @Sendable () throws(LeibrixError) -> S3Client

    /// `client` is called for each request, so that credentials can be rotated.
    package init(_ location: String, client: @escaping @Sendable () throws(LeibrixError) -> S3Client) {
        (self.location, self.client) = (location, client)
    }

    package func read(_ name: String) throws(LeibrixError) -> [UInt8]? {
        try client().request("GET", "\(location)/\(name)", expected: [404])
    }

    package func write(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) {
        _ = try client().request("PUT", "\(location)/\(name)", body: bytes, expected: [])
    }

    package func create(_ name: String, _ bytes: [UInt8]) throws(LeibrixError) -> Bool {
        let fields = ["If-None-Match: *"]
        return try client().request("PUT", "\(location)/\(name)", fields: fields, body: bytes, expected: [409, 412])
            != nil
    }

    package func delete(_ name: String) throws(LeibrixError) {
        _ = try client().request("DELETE", "\(location)/\(name)", expected: [204, 404])
    }

    package func names(in folder: String) throws(LeibrixError) -> [String] {
        try client().names(in: "\(location)/\(folder)").sorted()
    }
}
