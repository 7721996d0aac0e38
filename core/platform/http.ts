/** An `import` of node:http reads all its exports. That loads the WebSocket client, which takes 7 MB per thread. */
export const http = process.getBuiltinModule('node:http');
