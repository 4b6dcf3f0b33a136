// An extension is native code inside the server, so only what DuckDB has signed is loaded.
import Base
import Columnar
import DuckDBKit
import Platform
import Testing

@Suite struct ExtensionSignatureTests {
    private static let signatureBytes = 256

    /// Loads a copy of the Avro extension into a new instance. Returns whether its function exists then, and the error.
    private func load(_ tamper: (inout [UInt8]) -> Void) throws -> (isLoaded: Bool, error: LeibrixError?) {
        let folder = "/tmp/leibrix-extension-\(Random.integer(UInt64.self))"
        try Files.createDirectory(folder)
        defer { try? Files.removeTree(folder) }
        var bytes = try Files.read(".deps/duckdb/extensions/avro.duckdb_extension")
        tamper(&bytes)
        let path = "\(folder)/avro.duckdb_extension"
        try Files.replace(path, with: bytes)
        let connection = try Database().connect()
        var failure: LeibrixError?
        do throws(LeibrixError) { try connection.loadExtension(path) } catch { failure = error }
        let functions = try connection.rows("SELECT 1 FROM duckdb_functions() WHERE function_name = 'read_avro'")
        return (!functions.isEmpty, failure)
    }

    @Test func anUnchangedCopyLoads() throws {
        let result = try load { _ in }
        #expect(result.isLoaded && result.error == nil)
    }

    @Test func oneChangedBitIsRefused() throws {
        let result = try load { bytes in bytes[bytes.count / 2] ^= 1 }
        #expect(!result.isLoaded)
        #expect(try #require(result.error).message.contains("signature"))
    }

    @Test func aBlankSignatureIsRefused() throws {
        let result = try load { bytes in
            for index in (bytes.count - Self.signatureBytes)..<bytes.count { bytes[index] = 0 }
        }
        #expect(!result.isLoaded)
        #expect(try #require(result.error).message.contains("signature"))
    }
}
