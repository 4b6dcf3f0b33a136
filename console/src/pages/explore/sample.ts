// The statistics of one field's values in a sample of rows.
import { cellText } from "../../lib/format";
import { Field, isNumber } from "./fields";

export interface Sample {
  field: Field;
  /** For each row, the index of its value in `texts`; −1 for NULL. */
  codes: Int32Array;
  /** The distinct values, and how many rows have each. */
  texts: string[];
  counts: number[];
  filled: number;
  /** The finite numbers in the order of their rows, and ascending. */
  numbers: number[];
  sorted: number[];
}

const NUMBER_TEXT = /^ *-?[$€£¥]? ?-?(\d{1,3}(,\d{3})+|\d+)(\.\d+)? ?[%€]? *$/;

/** Digits alone are not enough: a source that keeps them as text usually means a code. */
function isNumberText(field: Field, texts: string[]): boolean {
  const filled = texts.filter((text) => text.trim());
  const hasUnit = filled.some((text) => /[$€£¥%]|\.\d+$/.test(text));
  const isText = /^(VARCHAR|TEXT)/i.test(field.type) && !field.isInDocument;
  // Two currencies do not add up, and "1.200 €" is more likely twelve hundred than one and a fifth.
  const units = new Set(filled.flatMap((text) => text.match(/[$€£¥%]/g) ?? []));
  const fractions = filled.filter((text) => text.includes("."));
  const mayGroupByDots = units.has("€") && fractions.length > 0 && fractions.every((text) => /\.\d{3}\b/.test(text));
  return isText && hasUnit && units.size < 2 && !mayGroupByDots && filled.every((text) => NUMBER_TEXT.test(text));
}

export function makeSample(given: Field, values: unknown[]): Sample {
  const indexes = new Map<string, number>();
  const counts: number[] = [];
  const codes = Int32Array.from(values, (value) => {
    if (value == null) return -1;
    const text = cellText(value);
    if (!indexes.has(text)) indexes.set(text, counts.push(0) - 1);
    counts[indexes.get(text)!]++;
    return indexes.get(text)!;
  });
  const texts = [...indexes.keys()];
  const field = isNumberText(given, texts) ? { ...given, isNumberText: true } : given;
  const parsed = isNumber(field) ? texts.map((text) => parseFloat(text.replace(/[$€£¥%, ]/g, ""))) : [];
  const numbers = Array.from(codes, (code) => parsed[code]).filter(Number.isFinite);
  const filled = counts.reduce((total, count) => total + count, 0);
  return { field, codes, texts, counts, filled, numbers, sorted: [...numbers].sort((a, b) => a - b) };
}

export const quantile = ({ sorted }: Sample, fraction: number) => sorted[Math.round(fraction * (sorted.length - 1))];
export const mean = (numbers: number[]) => numbers.reduce((total, number) => total + number, 0) / numbers.length;
export const share = <T>(items: T[], test: (item: T, index: number) => boolean) =>
  items.filter(test).length / (items.length || 1);
export const topShare = ({ counts, filled }: Sample) => Math.max(0, ...counts) / (filled || 1);

/** Pearson's; NaN where either is constant. */
export function correlation(a: number[], b: number[]): number {
  const [meanA, meanB] = [mean(a), mean(b)];
  const covariance = mean(a.map((value, index) => (value - meanA) * (b[index] - meanB)));
  const variance = (numbers: number[], middle: number) => mean(numbers.map((value) => (value - middle) ** 2));
  return covariance / Math.sqrt(variance(a, meanA) * variance(b, meanB));
}

/** Whether rows that agree in `a` agree in `b`, in enough rows to tell, and not just because `b` hardly varies. */
export function determines(a: Sample, b: Sample): boolean {
  const seen = new Int32Array(a.texts.length).fill(-2);
  const repeats = a.filled - a.texts.length;
  let tolerated = Math.min(0.02, (1 - topShare(b)) / 10) * repeats;
  if (repeats < Math.min(20, a.filled / 2) || b.texts.length < 2) return false;
  for (let row = 0; row < a.codes.length; row++) {
    const code = a.codes[row];
    if (code < 0) continue;
    if (seen[code] === -2) seen[code] = b.codes[row];
    else if (seen[code] !== b.codes[row] && --tolerated < 0) return false;
  }
  return true;
}

/** Two ways to say nearly the same: a code and its name, or a customer's name and street. */
export function isEquivalent(a: Sample, b: Sample): boolean {
  const [finer, coarser] = a.texts.length >= b.texts.length ? [a, b] : [b, a];
  return coarser.texts.length >= 0.7 * finer.texts.length && determines(finer, coarser);
}
