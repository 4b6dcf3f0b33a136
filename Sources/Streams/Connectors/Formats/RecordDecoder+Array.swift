// Input that is one JSON array of objects, over any number of lines. What follows the last element is never consumed,
// so a file that is written again with more elements goes on where it was.
internal import Base

extension RecordDecoder {
    private static func isSpace(_ byte: UInt8) -> Bool { byte == 32 || byte == 10 || byte == 13 || byte == 9 }

    /// Decides by the first two characters of the input, once they are there.
    func detectArray(_ head: ArraySlice<UInt8>) {
        guard isArray == nil else { return }
        let first = head.drop(while: Self.isSpace)
        if format != .json || first.first.map({ $0 != UInt8(ascii: "[") }) == true {
            isArray = false
        } else if let second = first.dropFirst().drop(while: Self.isSpace).first {
            isArray = "{]".utf8.contains(second)
        }
    }

    /// As `decode`. Throws for an element that is too long: there is no line end to go on from.
    func decodeElements(
        _ bytes: [UInt8], _ start: Int, isLast: Bool, rowsMax: Int, _ builder: BatchBuilder,
        _ bad: (Int, String, ArraySlice<UInt8>) -> Void
    ) throws(LeibrixError) -> Int {
        var at = start
        while at < bytes.count, !builder.isFull, builder.count < rowsMax {
            let rest = bytes[at...].drop { Self.isSpace($0) || "[,]".utf8.contains($0) }
            let end = Self.elementEnd(rest)
            guard (end ?? bytes.count) - at <= ConnectorLimits.recordBytesMax else {
                throw LeibrixError(
                    .streamSchema, "an element of the array is longer than \(ConnectorLimits.recordBytesMax) bytes",
                    hint: "Look for a quote or a brace that is not closed.")
            }
            guard let end else {
                guard isLast, !rest.isEmpty || !bytes[at...].contains(UInt8(ascii: "]")) else { break }
                bad(at, "the array has no end", rest)
                return bytes.count
            }
            try decodeRecord(bytes, rest.startIndex..<end, rest.startIndex, builder, bad)
            at = end
        }
        return at
    }

    /// The index behind the value that the bytes begin with; nil if it goes on beyond them.
    private static func elementEnd(_ bytes: ArraySlice<UInt8>) -> Int? {
        var (depth, isInString, isEscaped) = (0, false, false)
        for index in bytes.indices {
            switch Unicode.Scalar(bytes[index]) {
            case _ where isEscaped: isEscaped = false
            case "\"": isInString.toggle()
            case let character where isInString: isEscaped = character == "\\"
            case "," where depth == 0, "]" where depth == 0: return index
            case "{", "[": depth += 1
            case "}", "]":
                depth -= 1
                if depth <= 0 { return index + 1 }
            default: break
            }
        }
        return nil
    }
}
