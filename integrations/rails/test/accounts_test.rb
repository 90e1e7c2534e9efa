# frozen_string_literal: true

# Which logins belong to one account: several scopes of a model, hand-made models, and tenants.
require_relative 'helpers'

class ScopesOfOneModelTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  self.app = Shop

  setup do
    @thief = another_browser.tap { |browser| log_in :seller, browser }
    log_in :user
  end

  def seller?(browser) = browser.post('/devices', params: { scope: :seller }) == 200

  test 'a user sees and ends a device of another scope' do
    log_in :admin, another_browser
    assert_equal 2, devices(:user).size
    post '/end_device', params: { id: devices(:user).first }
    assert_equal [false, 1], [seller?(@thief), devices(:user).size]
  end

  test "ending the other devices keeps this browser's logins, but no copy of them" do
    log_in :seller
    copy = another_browser(cookies)
    post '/others'
    assert_equal([false, false, true], [@thief, copy, self].map { |browser| seller?(browser) })
    assert_equal [1, nil, nil], users
  end

  test 'an ID stands for all scopes of its model' do
    assert_equal 2, Holdfast::Logins.end_all_devices(1, scope: :user)
  end

  test 'a login without proof in a second scope may end no device' do
    @thief.post '/become'
    assert_equal 403, @thief.post('/others')
  end

  test 'a password that support saves ends the logins of all scopes' do
    support = another_browser.tap { |browser| log_in :admin, browser }
    support.post '/support'
    assert_equal [[], [nil, 1, nil]], [Holdfast::Logins.devices_of(User.first), users(support)]
  end
end

class SecurePasswordTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  self.app = Shop

  setup do
    Clerk.create!(id: 1, password: 'secret')
    post '/clerk'
  end

  test 'a saved password ends a hand-made login, and no other change does' do
    Clerk.first.password = 'unsaved'
    Clerk.first.update!(email: 'other@example.com')
    assert_equal 1, users.last
    Clerk.first.update!(password: 'another')
    assert_nil users.last
  end

  test 'destroying the account ends a hand-made login' do
    Clerk.first.destroy!
    assert_nil users.last
  end
end

class TenantsTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  self.app = Shop

  setup { Clerk.create!(id: 1, password: 'secret') }

  def with_constant(name, value = Module.new)
    Object.const_set(name, value)
    yield
  ensure
    Object.send(:remove_const, name)
  end

  # Has what the gem asks of Apartment 4.
  def with_apartment(tenant, pinned: [], &)
    apartment = Module.new
    apartment.define_singleton_method(:tenant_names) { [] }
    apartment.define_singleton_method(:config) { Struct.new(:shard_key_prefix).new('apartment') }
    apartment.const_set(:Tenant, Struct.new(:current, :default_tenant).new(tenant, 'public'))
    apartment.define_singleton_method(:pinned_model?) { |model| pinned.include?(model) }
    with_constant(:Apartment, apartment, &)
  end

  def sharded_model(name, databases)
    Class.new(ActiveRecord::Base) do
      define_singleton_method(:name) { name }
      self.abstract_class = true
      connects_to shards: databases.transform_values { { writing: { adapter: 'sqlite3', database: _1 } } }
    end
  end

  def tenant_of(model, shard = :default)
    ActiveRecord::Base.connected_to(role: :writing, shard:) { Holdfast::Logins::Tenants.of(model) }
  end

  test "an error in the application's function fails the login" do
    [{ user: ->(_) { raise KeyError } }, { user: ->(_) {} }, { limit: ->(_) { 0 } }].each do |settings|
      with_settings(**settings) { assert_equal 500, log_in(:user) }
      assert_equal [nil, nil, nil], users
    end
  end

  test 'a shard is a tenant only if it has a database of its own' do
    model = sharded_model('Sharded', default: 'main', alias: 'main', 'a/b': 'other')
    assert_equal([nil, nil, 'a%2Fb'], %i[default alias a/b].map { |shard| tenant_of(model, shard) })
    assert_nil tenant_of(User, :'a/b')
  end

  test 'the order of the shards decides nothing, and a single database is no tenant' do
    model = sharded_model('Ordered', north: 'north', south: 'south')
    assert_equal(%w[north south], %i[north south].map { |shard| tenant_of(model, shard) })
    assert_nil tenant_of(sharded_model('Single', north: 'main', south: 'main'), :north)
  end

  test 'a shard that is connected on demand is a tenant, even as the first one of its process' do
    model = Class.new(ActiveRecord::Base) do
      def self.name = 'OnDemand'
      self.abstract_class = self.connection_class = true
    end
    tenants = %i[north south].map do |shard|
      database = { adapter: 'sqlite3', database: shard.to_s }
      ActiveRecord::Base.connected_to(role: :writing, shard:) { model.establish_connection(database) }
      tenant_of(model, shard)
    end
    assert_equal %w[north south], tenants
  end

  test "an application's own names are no tenant library" do
    User.define_singleton_method(:tenanted?) { true }
    with_constant(:Apartment, Class.new { const_set(:Tenant, Class.new) }) { assert_nil tenant_of(User) }
  ensure
    User.singleton_class.remove_method(:tenanted?)
  end

  test "the pools of Apartment's tenants are no shards" do
    model = sharded_model('Pooled', default: 'main', 'apartment_north:writing': 'north')
    shards = []
    with_apartment('public') { Holdfast::Logins::Tenants.each(model) { shards << model.current_shard } }
    assert_equal [:default], shards
  end

  test 'an account that the selected tenant lacks fails the login' do
    with_apartment('north') do
      assert_equal([500, 204], [2, 1].map { |id| post '/clerk', params: { id: } })
      Holdfast::Logins.end_all_devices(1, scope: :clerk)
    end
  end

  test 'ending the logins of an account in the wrong tenant fails' do
    stranger = User.first.tap { User.delete_all }
    end_all = Holdfast::Logins.method(:end_all_devices)
    [['north', stranger], ['public', 1]].each do |tenant, user|
      error = with_apartment(tenant) { assert_raises { end_all.call(user, scope: :user) } }
      assert_match(/Select the tenant or shard/, error.message)
    end
    with_apartment('north') { assert_equal [0, 0], [end_all.call(1, scope: :user), end_all.call(stranger.delete)] }
    with_apartment('public', pinned: [User]) { assert_equal 0, end_all.call(1, scope: :user) }
  end

  test "a shard differs from Apartment's tenant of the same name" do
    model = sharded_model('Regional', default: 'main', eu: 'other')
    with_apartment('eu') { assert_equal %w[eu eu/eu], [tenant_of(model), tenant_of(model, :eu)] }
    with_apartment('public') { assert_equal [nil, 'eu/'], [tenant_of(model), tenant_of(model, :eu)] }
    with_apartment('eu', pinned: [User]) { assert_equal [nil, 'eu'], [tenant_of(User), tenant_of(Admin)] }
  end

  test 'a hand-made login is hidden in another tenant, however the session is read' do
    with_apartment('north') { post '/clerk' }
    { 'south' => nil, 'public' => nil, 'north' => 1 }.each do |tenant, id|
      with_apartment(tenant) { post '/readings' }
      assert_equal ([id] * 3) + ([!id.nil?] * 3), response.parsed_body
    end
    post '/reset'
    with_apartment('north') { Holdfast::Logins.end_all_devices(1, scope: :clerk) }
  end

  test 'tenants that the gem cannot tell apart need the function' do
    [[method(:with_constant), :Switchman, {}], [method(:with_apartment), 'north', { session_keys: { guest: :id } }]]
      .each do |with_library, argument, settings|
      with_library.call(argument) do
        error = assert_raises(Holdfast::Logins::ConfigurationError) { with_settings(**settings) { flunk } }
        assert_match(/holdfast_logins\.user must be/, error.message)
        with_settings(**settings, user: :to_s.to_proc) { assert_nil Holdfast::Logins.settings.scope.tenant }
      end
    end
  end

  test 'a scope without a model fails in a shard' do
    with_settings(session_keys: { guest: :id }) do
      assert_equal 0, Holdfast::Logins.end_all_devices(1)
      ActiveRecord::Base.connected_to(role: :writing, shard: :north) do
        assert_raises(Holdfast::Logins::ConfigurationError) { Holdfast::Logins.end_all_devices(1) }
      end
    end
  end
end
