// A dataset's keys are declared (`constraints`) or imported (`sourceSchema`). It has at most one primary key of both.
package import Base
internal import Columnar

extension DatasetSpec {
    /// Several datasets may come from one table, so the primary key is named after the dataset.
    package var importedConstraints: [DatasetConstraint] {
        (sourceSchema?.keys ?? []).map { key in
            key.isPrimary ? DatasetConstraint(name: qualifiedName.name + "_pkey", columns: key.columns) : key
        }
    }

    package var allConstraints: [DatasetConstraint] { constraints + importedConstraints }
    package var primaryKey: DatasetConstraint? { allConstraints.first(where: \.isPrimary) }

    /// Takes the source's columns, and those of its keys that the dataset has the columns of and does not override.
    package mutating func adopt(_ schema: SourceSchema?) {
        var schema = schema
        let (declared, columns) = (constraints, schema?.columns ?? [])
        schema?.keys.removeAll { key in
            key.resolved(in: columns) == nil
                || declared.contains { $0.name == key.name || $0.isPrimary && key.isPrimary }
        }
        sourceSchema = schema
    }

    /// Throws for a key that is malformed, a second primary key, and a name that is taken.
    package mutating func add(_ constraint: DatasetConstraint) throws(LeibrixError) {
        try constraint.check()
        if constraint.isPrimary, let existing = primaryKey {
            throw LeibrixError(
                .duplicateObject, "multiple primary keys for dataset \"\(qualifiedName)\" are not allowed",
                hint: "It has \(existing.definition), which ALTER DATASET … DROP PRIMARY KEY removes.",
                sqlState: "42P16")
        }
        try requireFree(constraintName: constraint.name)
        guard constraints.count < DatasetConstraint.perDatasetMax else {
            throw LeibrixError(
                .limitExceeded, "a dataset has at most \(DatasetConstraint.perDatasetMax) declared keys",
                hint: "Drop one.")
        }
        constraints.append(constraint)
        guard constraint.isPrimary else { return }
        sourceSchema?.droppedKeyReason = nil
        sourceSchema?.droppedKey = nil
    }

    func requireFree(constraintName name: String) throws(LeibrixError) {
        guard constraintNames.contains(name) else { return }
        throw LeibrixError(
            .duplicateObject, "constraint \"\(name)\" for dataset \"\(qualifiedName)\" already exists",
            hint: "Choose another name.")
    }

    /// Sets the imported primary key aside, since the rows violate it.
    package mutating func dropImportedKey(because reason: String) {
        guard var schema = sourceSchema, let place = schema.keys.firstIndex(where: \.isPrimary) else { return }
        (schema.droppedKey, schema.droppedKeyReason) = (schema.keys.remove(at: place), reason)
        sourceSchema = schema
    }

    /// The same spec, with the key that `dropImportedKey` has set aside.
    package var withImportedKey: DatasetSpec {
        guard var schema = sourceSchema, let key = schema.droppedKey else { return self }
        schema.keys.insert(key, at: 0)
        (schema.droppedKey, schema.droppedKeyReason) = (nil, nil)
        var restored: DatasetSpec = self
        restored.sourceSchema = schema
        return restored
    }

    package mutating func dropConstraint(named name: String) {
        let isPrimary = primaryKey?.name == name
        constraints.removeAll { $0.name == name }
        sourceSchema?.keys.removeAll { $0.isPrimary ? isPrimary : $0.name == name }
    }

    /// Says that the imported primary key did not hold.
    package var droppedKeyNotice: LeibrixError? {
        sourceSchema?.droppedKeyReason.map { reason in
            LeibrixError(
                .constraint, "the source's primary key was dropped: \(reason)",
                hint: "All rows are loaded. ALTER DATASET … ADD PRIMARY KEY names a row that violates it.",
                sqlState: "01000")
        }
    }

    mutating func takeConstraints(_ reader: inout OptionReader) throws(LeibrixError) {
        guard let option = reader.take("constraints") else { return }
        guard case .string(let text) = option.value, let items = (try? JSON.parse(text))?.array,
            case let found = items.compactMap({ DatasetConstraint(json: $0) }), found.count == items.count
        else { throw OptionReader.invalid(option, takes: "keys from the list after the dataset's name") }
        for constraint in found { try add(constraint) }
    }
}

extension DatasetRecord {
    /// With the columns as the dataset spells them.
    package var primaryKey: DatasetConstraint? { spec.primaryKey?.resolved(in: knownColumns) }
}

extension TableDefinition {
    /// The primary key or unique constraint with these columns, in any order.
    package func key(on names: [String]) -> KeyConstraint? {
        keys.first { columnNames($0.columns).sorted() == names.sorted() }
    }
}
