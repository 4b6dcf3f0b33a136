internal import Base
internal import Columnar
internal import Session
internal import Testing

@Suite struct CopiedChangeTests {
    @Test func whatAChangeReturnsIsCopiedOut() async throws {
        let session = try Fixture().session()
        try await session.run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
        #expect(try await session.run("COPY (DELETE FROM t WHERE id = 1 RETURNING id) TO STDOUT") == [[1]])
        #expect(await session.failure("COPY (DELETE FROM t) TO STDOUT")?.code == .notSupported)
        #expect(try await session.run("COPY (SELECT id FROM t FOR UPDATE) TO STDOUT") == [[2]])
    }
}
