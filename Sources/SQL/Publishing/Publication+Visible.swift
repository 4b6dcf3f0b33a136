// The page and the model as visitors get them: without whatever names a column that is not open.
public import Base
public import ExploreSQL

extension Publication {
    /// Those of the fields that are not an open column, nor a part of one.
    func closed(among fields: [String]) -> [String] {
        let all: [ColumnPath] = paths
        return fields.filter { page.column(of: $0, among: all).map(open.contains) != true }
    }

    /// The model with only the measures that the page shows, each in the definition that visitors have.
    func shownMeasures(of model: ModelFile) throws(LeibrixError) -> ModelFile {
        let measures: [JSON] = page.measures(of: model).compactMap { name in
            let isOpen: Bool = closed(among: model.fields(ofMeasure: name)).isEmpty
            return keptMeasures.first { !isOpen && $0["name"]?.string == name } ?? model.measure(named: name)
        }
        return try model.replacingMeasures(with: measures)
    }

    /// The tiles and controls that visitors do not get.
    func omittedParts(_ model: ModelFile) throws(LeibrixError) -> [PageDefinition.Part] {
        page.parts(try shownMeasures(of: model)).filter { !closed(among: $0.fields).isEmpty }
    }

    public func visibleContent(_ model: ModelFile) throws(LeibrixError) -> String {
        page.content(without: try omittedParts(model), try shownMeasures(of: model))
    }

    public func visiblePart(of model: ModelFile) throws(LeibrixError) -> ModelFile {
        let all: [ColumnPath] = paths
        return try shownMeasures(of: model).keeping { page.column(of: $0, among: all).map(open.contains) == true }
    }

    /// A filter cannot be left out as a tile can, because every figure would change. Throws `invalidOption`.
    public func requireOpenFilters() throws(LeibrixError) {
        guard let field = closed(among: page.filteredFields).first else { return }
        throw LeibrixError(
            .invalidOption, "the page filters by \"\(field.prefix(200))\", which is not a published column",
            hint: "Publish that column too, or save the page without the filter.")
    }
}
