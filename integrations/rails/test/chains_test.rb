# frozen_string_literal: true

# Which logins depend on another one, within a scope and across scopes.
require_relative 'helpers'

class ChainsTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  include Devise::Test::IntegrationHelpers
  self.app = Shop
  setup { User.create!(id: 2, email: 'bob@example.com', password: 'secret') }

  # The first letters of the IDs of a user's records, which tell their kind.
  def letters(id = 1, scope: :user) = Holdfast::Logins.devices_of(id, scope:).map { |one| one.id[0] }.join

  def users_without_admin
    Holdfast::Logins.end_all_devices(Admin.first)
    users
  end

  test 'an impersonation ends with any of the logins that it began with' do
    %i[admin clerk].each do |ended|
      reset!
      log_in :admin
      post '/clerk'
      post '/become'
      assert_equal [1, 1, 1], users
      Holdfast::Logins.end_all_devices(1, scope: ended)
      assert_nil users.first
    end
  end

  test 'the stand-in spares an administrator whose target was logged out during her return' do
    memory = Holdfast::Logins::Memory.new
    chain = [["shop:login:d#{'0' * 31}", 'admin'], ["shop:login:i#{'0' * 31}", 'ann']]
    memory.check(chain)
    memory.delete_user('ann', 'shop:', 'application')
    memory.delete(chain.last.first, 'impersonation-end')
    memory.abandon(chain)
    assert_equal [true, false], memory.check(chain)
  end

  test "an administrator's logout ends the impersonation, but not the reverse" do
    log_in :admin
    post '/become'
    post '/leave', params: { scope: :user }
    assert_equal [[nil, 1, nil], ''], [users, letters]
    post '/become'
    post '/leave', params: { scope: :admin }
    assert_equal [nil, nil, nil], users
  end

  test 'a hand-made login without proof is an impersonation too' do
    log_in :admin
    post '/clerk', params: { unproven: 1 }
    assert_equal ['i', [nil, nil, nil]], [letters(scope: :clerk), users_without_admin]
  end

  test 'the next impersonation replaces the last one, and ending its user spares the administrator' do
    log_in :admin
    40.times { |count| post '/become', params: { id: 1 + (count % 2) } }
    assert_equal [[2, 1, nil], '', 'i'], [users, letters, letters(2)]
    Holdfast::Logins.end_all_devices(User.last)
    assert_equal [nil, 1, nil], users
  end

  test 'an impersonation is not remembered' do
    log_in :admin
    post '/become', params: { remember: 1 }
    assert_equal [nil, nil, nil], users(another_browser(cookies.to_hash.except('_shop')))
  end

  test "a deleted administrator's running request ends no device" do
    log_in :user, another_browser
    log_in :admin
    post '/become'
    assert_equal 401, post('/others', params: { confirm: 1, late: 1 })
    assert_includes letters, 'd'
  end

  test "a deleted administrator's running request begins no impersonation" do
    log_in :admin
    assert_equal 401, post('/become', params: { late: :admin })
    assert_equal ['', '', [nil, nil, nil]], [letters, letters('holdfast-impersonator:admin:1'), users]
  end

  test "a deleted user's running request does not continue in another scope" do
    [{}, { end_all: 1 }].each do |more|
      log_in :user
      assert_equal 401, post('/become', params: { scope: :seller, late: :user, **more })
      assert_equal ['', [nil, nil, nil]], [letters, users]
    end
  end

  test "a request that has ended its user's logins itself may continue in another scope" do
    log_in :user
    post '/become', params: { scope: :seller, end_all: 1 }
    assert_equal 'd', letters
  end

  test "a request that has ended its user's logins may log in another user, and then say that she is authenticated" do
    log_in :user
    post '/become', params: { id: 2, merge: 1 }
    assert_equal [[2, nil, nil], 'd'], [users, letters(2)]
  end

  test "ending the other devices spares no record behind the user's own impersonation" do
    log_in :seller
    [{ id: 2, scope: :seller }, { id: 1 }].each { |params| post '/become', params: }
    post '/others', params: { confirm: 1 }
    assert_equal 'i', letters
  end

  test 'a request that is refused while it ends devices leaves no record in its other scope' do
    { user: :seller, seller: :user }.each do |scope, other|
      Holdfast::Logins.end_all_devices(User.first)
      log_in other, another_browser
      phone = Holdfast::Logins.devices_of(User.first).map(&:id)
      [{}, { id: phone.first }].each do |more|
        %i[user seller].each { |one| log_in one }
        assert_equal 401, post('/end_late', params: { scope:, **more })
        assert_equal [[nil, nil, nil], phone], [users, Holdfast::Logins.devices_of(User.first).map(&:id)]
      end
    end
  end

  test 'a request that is refused after its records have moved leaves none of them' do
    %i[user seller].each { |scope| log_in scope }
    store = Holdfast::Logins.settings.instance_variable_get(:@store)
    end_others = store.method(:end_others)
    refusal = ->(*words) { end_others.call(*words) && raise(Holdfast::Logins::NotLoggedInError) }
    assert_equal 401, store.stub(:end_others, refusal) { post '/others' }
    assert_equal [[nil, nil, nil], ''], [users, letters]
  end

  test 'the same account in two scopes is no impersonation' do
    log_in :user
    post '/become', params: { scope: :seller }
    assert_equal 'dd', letters(scope: :seller)
  end

  test "a refusal ends the records that required another scope's login" do
    log_in :admin
    post '/become'
    assert_equal [[nil, nil, nil], ''], [users_without_admin, letters]
    assert_empty letters('holdfast-impersonator:admin:1')
  end

  test "an administrator's record gets no address during an impersonation in another scope" do
    log_in :admin
    post '/become'
    get '/', env: { 'REMOTE_ADDR' => '192.0.2.9' }
    lists = [User, Admin].map { |model| Holdfast::Logins.devices_of(model.first).flat_map(&:addresses) }
    assert_equal [%w[192.0.2.9 127.0.0.1], %w[127.0.0.1]], lists
  end

  test 'an impersonation is refused if its session lacks what it requires' do
    log_in :admin
    post '/become'
    post '/forget', params: { key: 'holdfast.user.required' }
    assert_equal [nil, 1, nil], users
  end

  test "a registration does not depend on another scope's login" do
    log_in :admin
    post '/users', params: { user: { email: 'cy@example.com', password: 'secret' } }
    assert_equal [User.last.id, nil, nil], users_without_admin
  end

  test "a password reset does not depend on another scope's login" do
    log_in :admin
    token = User.first.send(:set_reset_password_token)
    put '/users/password', params: { user: { reset_password_token: token, password: 'another' } }
    assert_equal [1, nil, nil], users_without_admin
  end

  test 'OmniAuth proves the login of another user, but confirms none' do
    log_in :admin
    post '/become', params: { omniauth: 1 }
    assert_equal [1, nil, nil], users_without_admin
    travel 11.minutes
    post '/become', params: { omniauth: 1 }
    assert_equal 403, post('/others')
  end

  test '"remember me" is independent, and confirms nothing' do
    log_in :user, remember_me: '1'
    cookies.delete('_shop')
    sign_in Admin.first
    assert_equal [1, 1, nil], users
    assert_equal [1, nil, nil], users_without_admin
    assert_equal 403, post('/others')
  end

  test "the logins of Devise's helper are independent" do
    [Admin, User].each { |model| sign_in(model.first) && users }
    assert_equal [1, nil, nil], users_without_admin
  end

  test "a guest's account may be deleted by the request that replaces its login" do
    %w[before after].each do |guest|
      reset!
      User.find_or_create_by!(id: 1, email: 'ann@example.com') { |user| user.password = 'secret' }
      log_in :user
      post '/become', params: { id: 2, guest: }
      assert_equal [[2, nil, nil], ''], [users, letters]
    end
    assert_equal 'dd', letters(2)
  end

  test 'a deletion that is rolled back ends no login' do
    log_in :user
    User.transaction do
      User.first.destroy!
      raise ActiveRecord::Rollback
    end
    assert_equal [1, nil, nil], users
  end
end

class EndedImpersonationTest < ActionDispatch::IntegrationTest
  include Accounts
  include Browsers
  self.app = Shop
  setup { log_in :admin }

  def way_back = post('/way_back') && response.parsed_body

  test "whatever ends an impersonation also ends devise_masquerade's way back" do
    [-> { post '/leave', params: { scope: :user } },
     -> { put '/users', params: { user: { current_password: 'secret' } } },
     -> { User.first.update_column(:encrypted_password, 'another') && users }].each do |ending|
      post '/leave', params: { scope: :user }
      post '/become', params: { owner: 'devise_masquerade_owner' }
      2.times { assert_equal ['devise_masquerade_owner'], way_back }
      ending.call
      assert_empty way_back
    end
  end

  def impersonate_with(contents)
    post '/become'
    post '/contents', params: { write: contents }, as: :json
  end

  def contents = post('/contents') && response.parsed_body

  test 'a logout empties the session, except for its flash and the other logins' do
    impersonate_with(owner: 1, nested: { owner: 1 }, 'warden.user.user.session': { owner: 1 })
    post '/leave', params: { scope: :user, notice: 'Goodbye' }
    assert_equal [{}, 'Goodbye'], [contents, flash[:notice]]
    assert_equal [nil, 1, nil], users
  end

  test 'a login that replaces an impersonation keeps only what it writes or needs' do
    impersonate_with(owner: 1, shop: 5, user_return_to: '/cart', 'warden.user.user.session': { owner: 1 })
    post '/replace', params: { before: { token: 'new' }, after: { shop: 5 } }, as: :json
    assert_equal({ 'token' => 'new', 'shop' => 5, 'user_return_to' => '/cart' }, contents)
    assert_equal [1, 1, nil], users
  end

  test 'a login that resets the session keeps all that it then writes' do
    impersonate_with(owner: 1, shop: 5)
    post '/replace', params: { reset: 1, before: { shop: 5 } }, as: :json
    assert_equal({ 'shop' => 5 }, contents)
  end

  test 'a return keeps the session' do
    post '/clerk'
    post '/clerk', params: { id: 2, unproven: 1 }
    post '/contents', params: { write: { shop: 5 } }, as: :json
    post '/clerk', params: { unproven: 1 }
    assert_equal [{ 'clerk_id' => 1, 'shop' => 5 }, [nil, 1, 1]], [contents, users]
  end

  test "an impersonation's session is emptied even if the administrator's browser is remembered" do
    reset!
    log_in :user, remember_me: '1'
    User.create!(id: 2, email: 'bob@example.com', password: 'secret')
    post '/become', params: { id: 2, owner: 'owner' }
    post '/forget', params: { key: 'warden.user.user.key' }
    assert_empty way_back
  end

  test 'a masquerade that is recorded as a device keeps its way back' do
    post '/become', params: { owner: 'devise_masquerade_owner', omniauth: 1 }
    2.times { assert_equal ['devise_masquerade_owner'], way_back }
  end

  test 'the record that stands for the administrators is no device' do
    assert_equal([['holdfast-impersonator:admin:1', 'machine'], ['1', nil]],
                 created { post '/become' }.map { |one| [one.user, one.state] })
  end
end
