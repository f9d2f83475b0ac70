package discovery

import "testing"

func TestCSV(t *testing.T) {
	const web = "192.168.0.1:80*3(web1)"
	for _, tt := range []struct{ name, text, want string }{
		{"a header", "addr,port,weight,name\n192.168.0.1,80,3,web1\n", web},
		{"Excel", "\ufeffServer;IP Address;Port;Weight;;\r\nweb1;192.168.0.1;80;3,00;;\r\n;;;;;\r\n", web},
		{"a declared separator", "sep=;\nhost;name;weight\n192.168.0.1:80;web1;3", web},
		{"tabs and comments", "name\taddr\tnotes\t#rack\tweight\nweb1\t192.168.0.1:80\t\t7\t3\n", web},
		{"a short row", "addr,weight\n::1", "[::1]:0*1"},
		{
			"tags and a state",
			"host,state,tags\nweb1:80,Drain,zone=a tier=1 new",
			`web1:80*1/drain{"new":true,"tier":1,"zone":"a"}`,
		},
		{"only a header", "addr\n", ""},
		{"nothing", "", "! empty"},
		{"a long row", "addr\n\n192.168.0.1,80", `! line 3: cannot tell what "80" is`},
		{"a misspelt heading", "addr,wieght\n192.168.0.1,3", `! line 1: "wieght" is neither`},
		{"two addresses", "addr,ip\n", "! two columns have the addr"},
		{"no address", "name,port\n", "! want a column addr"},
		{"one or a thousand", "addr;weight\n192.168.0.1;1.000", "! line 2: field weight: want an integer"},
		{"an open quote", "addr\n\"192.168.0.1", "! not valid CSV"},
		{"Latin-1", "addr,name\n::1,K\xf6ln", "! line 2 is not UTF-8"},

		{"no header", "# the farm\n192.168.0.1, 80, 3, web1", web},
		{"the name first", `"web1";"192.168.0.1:80";"3"`, web},
		{"an empty port", "192.168.0.1,,3\n192.168.0.2", "192.168.0.1:0*3 192.168.0.2:0*1"},
		{"the least port", "::1,21", "[::1]:21*1"},
		{"a port or a weight", "192.168.0.1,3", "! line 1: 3 may be a port or a weight"},
		{"a number first", "1,192.168.0.1:80", `! line 1: cannot tell what "1" is`},
		{"three numbers", "::1,80,3,4", `! line 1: cannot tell what "4" is`},
		{"two names", "192.168.0.1:80,web1,off", `! cannot tell what "off" is`},
		{"a second address", "::1\n192.168.0.1:80,192.168.0.2:80", "! line 2: 192.168.0.2:80 is a second address: write each"},
		{"a second one without a port", "192.168.0.1,192.168.0.2", "! line 1: 192.168.0.2 is a second address"},
		{"two more in one cell", "[::1]:80,[::2]:80 [::3]:80", "! line 1: [::2]:80 is a second address"},
		{"a second port", "[::1]:80;[::1]:81", "! line 1: [::1]:81 is a second address"},
		{"its address as its name", "192.168.0.1:80,3,192.168.0.1:80", "192.168.0.1:80*3(192.168.0.1:80)"},
		{"another address as a name, with a header", "addr,name\n::1,::2", "[::1]:0*1(::2)"},
		{"a host name", "192.168.0.1:80\nweb2:80", "! line 2: want an address"},
	} {
		t.Run(tt.name, func(t *testing.T) { expect(t, parseCSV, tt.text, tt.want) })
	}
}
