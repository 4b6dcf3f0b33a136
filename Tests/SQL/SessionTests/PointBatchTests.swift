import Columnar
import Testing

@testable import Session
@testable import SessionBasics

@Suite struct PointBatchTests {
    @Test(arguments: [0, 1, 7, 200])
    func countedBytesEqualMeasuredBytes(rows: Int) {
        let builder = PointBatch(PointLayout([.integer, .varchar, .boolean]), capacity: rows + 3)
        for row in 0..<rows {
            let text = [UInt8](repeating: 97, count: 10 + row)
            builder.append(0, bits: UInt128(row))
            if row % 5 == 4 { builder.appendNull(1) } else { builder.append(1, bytes: text.span) }
            builder.appendNull(2)
            builder.endRow()
        }
        let batch = builder.finish()
        #expect(batch.knownCompactBytes == Batch(rowCount: rows, columns: batch.columns, owner: batch).compactBytes)
    }
}
