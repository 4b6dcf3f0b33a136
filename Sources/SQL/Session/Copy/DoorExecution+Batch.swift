public import Base
public import Columnar
public import Doorway
internal import DuckDBKit

extension DoorExecution {
    public func copy(_ rows: Batch) async throws(LeibrixError) { try await copy((0..<rows.rowCount).map { rows.row($0) }) }
}
