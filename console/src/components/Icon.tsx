const PATHS = {
  query: "M2.5 4l4 4-4 4M8.5 12.5h5",
  datasets: "M2.5 4c0-2.7 11-2.7 11 0s-11 2.7-11 0v8c0 2.7 11 2.7 11 0V4M2.5 8c0 2.7 11 2.7 11 0",
  streams: "M1.5 8h3l2-5 3 10 2-5h3",
  tenants: "M2 14V2.5h7V14M9 6.5h5V14M1 14h14M4.5 5.5h2M4.5 8.5h2",
  performance: "M3.4 13a6.2 6.2 0 1 1 9.2 0M8 9.5L10.8 6",
  usage: "M2 2.5v11h12M4.5 10.5l3-3.5 2.5 2 3.5-4.5",
  access: "M3.5 7.5h9v6h-9zM5.5 7.5V5a2.5 2.5 0 0 1 5 0v2.5",
  api: "M5 4L1.5 8 5 12M11 4l3.5 4-3.5 4M9 3L7 13",
  explore: "M3 13.5V9M8 13.5v-11M13 13.5V6",
  table: "M2 3h12v10H2zM2 6.5h12M6.5 6.5V13",
  theme: "M13.5 9.5a5.8 5.8 0 1 1-7-7 5.5 5.5 0 0 0 7 7z",
  exit: "M6 2.5H2.5v11H6M6.5 8H14M11 5l3 3-3 3",
  run: "M4.5 3v10l8-5z",
  add: "M8 3v10M3 8h10",
  refresh: "M13.3 9.5A5.5 5.5 0 1 1 13 5.7M13.5 2v4h-4",
  download: "M8 2v8M4.5 7L8 10.5 11.5 7M2.5 13.5h11",
  close: "M4 4l8 8M12 4l-8 8",
  chevron: "M6.5 4.5L10 8l-3.5 3.5",
  back: "M13 8H3M7 4L3 8l4 4",
  down: "M3 5.5h10l-5 5z",
  check: "M3 8.5L6.5 12 13 4.5",
  expand: "M9.5 2.5h4v4M13.5 2.5L9 7M6.5 13.5h-4v-4M2.5 13.5L7 9",
  filter: "M2 4h12M4.5 8h7M6.5 12h3",
  calendar: "M2.5 3.5h11v10h-11zM2.5 6.5h11M5.5 2v2.5M10.5 2v2.5",
  globe: "M2 8a6 6 0 1 0 12 0A6 6 0 1 0 2 8h12M8 2c-3.3 3-3.3 9 0 12 3.3-3 3.3-9 0-12",
  save: "M4 2.5h8v11l-4-3-4 3z",
  trash: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.5 9h7l.5-9",
  menu: "M2.5 4h11M2.5 8h11M2.5 12h11",
  help: "M1.5 8a6.5 6.5 0 1 0 13 0 6.5 6.5 0 1 0-13 0M6.2 6.3a1.9 1.9 0 1 1 2.7 1.7c-.6.3-.9.6-.9 1.2M8 11.4v.1",
  upload: "M8 10.5v-8M4.5 5.5L8 2l3.5 3.5M2.5 13.5h11",
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return <svg className={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden><path d={PATHS[name]} /></svg>;
}

export function IconButton({ name, label, onClick }: { name: IconName; label: string; onClick: () => void }) {
  return (
    <button type="button" className="quiet" title={label} aria-label={label} onClick={onClick}>
      <Icon name={name} />
    </button>
  );
}
