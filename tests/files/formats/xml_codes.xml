<list><chapter><name>1</name><desc>Infections</desc>
<diag><name>A00</name><desc>Cholera</desc><diag><name>A00.0</name><desc>Classical</desc></diag></diag>
</chapter></list>
