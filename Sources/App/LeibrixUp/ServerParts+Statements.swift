internal import Base
internal import Catalog
internal import Columnar
internal import Doorway
internal import EmbeddedSession
internal import LeibrixServer
internal import Session

extension ServerParts {
    /// In this process, so that it works when admin has a password. Cells that are not text come back empty.
    func rowsAsAdministrator(_ sql: String) async throws(LeibrixError) -> [[String]] {
        let opening = SessionOpening(
            user: UserRecord.adminName, database: "leibrix", settings: [("statement_timeout", "0")], peer: "leibrix up",
            door: "embedded")
        let session = LeibrixSession(try servers.openSession(opening), servers)
        let result = await withTaskCancellationHandler { () async -> Result<[Row], LeibrixError> in
            do throws(LeibrixError) { return .success(try await session.query(sql).collect()) } catch {
                return .failure(error)
            }
        } onCancel: {
            session.cancel()
        }
        await session.close()
        return try result.get().map { $0.values.map { if case .string(let text) = $0 { text } else { "" } } }
    }
}
