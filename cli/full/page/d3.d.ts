// The page embeds d3, which Debian packages without types.
declare const d3: any;
