/** The bundler gives such a file as its text. */
declare module "*.def" {
  const text: string;
  export default text;
}
