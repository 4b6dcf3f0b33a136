"""Small .xlsx files, written part by part."""
import io
import zipfile


def sheet(table, first_column=0):
    """A cell is text, a number, a truth value, or a number with the index of its style."""
    def cell(value, reference):
        if isinstance(value, str):
            return f'<c r="{reference}" t="inlineStr"><is><t>{value}</t></is></c>'
        number, style = value if isinstance(value, tuple) else (value, 0)
        kind = 't="b"' if isinstance(value, bool) else f's="{style}"'
        return f'<c r="{reference}" {kind}><v>{number + 0:.17g}</v></c>'

    return "<worksheet><sheetData>" + "".join(
        f'<row r="{line}">'
        + "".join(cell(v, f"{chr(65 + first_column + i)}{line}") for i, v in enumerate(row) if v is not None)
        + "</row>" for line, row in enumerate(table, 1) if row) + "</sheetData></worksheet>"


def workbook(sheets, date1904=0):
    return zipped(parts_of(sheets, date1904))


def parts_of(sheets, date1904=0):
    office = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    kind = "application/vnd.openxmlformats-officedocument.spreadsheetml"
    places = range(len(sheets))
    return {
        "[Content_Types].xml": f'<Types><Override PartName="/xl/workbook.xml" ContentType="{kind}.sheet.main+xml"/>'
        + "".join(f'<Override PartName="/xl/worksheets/s{i}.xml" ContentType="{kind}.worksheet+xml"/>' for i in places)
        + "</Types>",
        "xl/workbook.xml": f'<workbook xmlns:r="{office}"><workbookPr date1904="{date1904}"/><sheets>'
        + "".join(f'<sheet name="{name}" sheetId="{i + 1}" r:id="r{i}"/>' for i, name in enumerate(sheets))
        + "</sheets></workbook>",
        "xl/_rels/workbook.xml.rels": "<Relationships>" + "".join(
            f'<Relationship Id="r{i}" Type="{office}/worksheet" Target="worksheets/s{i}.xml"/>' for i in places)
        + "</Relationships>",
        "xl/styles.xml": '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="dd\\.mm\\.yyyy\\ hh:mm"/>'
        '<numFmt numFmtId="165" formatCode="[Red]0.00 &quot;days&quot;"/></numFmts><cellXfs>'
        + "".join(f'<xf numFmtId="{number}"/>' for number in (0, 14, 164, 165)) + "</cellXfs></styleSheet>",
    } | {f"xl/worksheets/s{i}.xml": xml for i, xml in enumerate(sheets.values())}


def zipped(parts, method=zipfile.ZIP_DEFLATED):
    with zipfile.ZipFile(data := io.BytesIO(), "w", method) as archive:
        for name, text in parts.items():
            archive.writestr(name, text)
    return data.getvalue()
