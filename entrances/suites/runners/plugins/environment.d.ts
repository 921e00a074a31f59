// What the plug-ins use of Node.js and Vitest, for tools/lint. Debian's types for Node.js conflict
// with other builds of it.
declare module "async_hooks";
declare module "fs";
declare module "module";
declare module "node:url";
declare module "path";
declare module "url";
declare module "vitest";

declare const Buffer: any;
declare const URL: any;
declare const performance: any;
declare const process: any;
declare function require(name: string): any;
declare namespace require {
    const main: { filename: string };
    function resolve(name: string, options: { paths: string[] }): string;
}
declare var __vitest_worker__: any;
interface ImportMeta {
    url: string;
}
