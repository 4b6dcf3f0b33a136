import Audit
import Base
import Catalog
import Columnar
import Platform
import Testing

@Suite final class AuditLogTests {
    private let folder = "/tmp/leibrix-audit-\(Random.integer(UInt64.self))"

    deinit { try? Files.removeTree(folder) }

    private func record(_ user: String, tenant: String = "a", in log: AuditLog) {
        log.record(AuditEvent(.denied, tenant: tenant, user: user, transport: "postgres", peer: "127.0.0.1:9"))
        log.flush()
    }

    private func users(_ log: AuditLog, tenant: String? = nil) throws -> [Value] {
        try log.table(tenant: tenant).rows().map { $0[3] }
    }

    @Test func twoWritersKeepTheNewestFiles() throws {
        let logs = [try AuditLog(directory: folder, fileBytesMax: 1), try AuditLog(directory: folder, fileBytesMax: 1)]
        for number in 0..<20 { record("u\(number)", in: logs[number % 2]) }
        #expect(try users(logs[0]) == (4..<20).map { .string("u\($0)") })
    }

    @Test func aTornLineAndANameWithALineBreakSpoilNothing() throws {
        let log = try AuditLog(directory: folder)
        try Files.replace(folder + "/1.jsonl", with: Array("{\"micros\":1,\"ev".utf8))
        record("a\n{\"micros\":2}", in: log)
        record("other", tenant: "b", in: log)
        #expect(try users(log).count == 2)
        #expect(try users(log, tenant: "a") == [.string("a\n{\"micros\":2}")])
    }
}
